package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"shoal/internal/sleep"
)

const (
	restartWait      = time.Minute
	restartPollEvery = 100 * time.Millisecond
)

// ringEpoch returns the epoch of a node's ring map, or 0 if the node does not tell it.
func ringEpoch(ctx context.Context, ask *nodeClient) int64 {
	text, _ := ask.do(ctx, "RING", "STATUS", "JSON")
	var status struct {
		Epoch int64 `json:"epoch"`
	}
	_ = json.Unmarshal([]byte(text), &status)
	return status.Epoch
}

// allAnswer reports whether a node gets an answer from every member.
func allAnswer(ctx context.Context, ask *nodeClient) bool {
	text, err := ask.do(ctx, "RING", "PROGRESS")
	return err == nil && fieldsOf(text)["silent"] == 0
}

// awaitRestart waits until all nodes have restarted with a ring map that is newer than epoch, and reports whether they
// have. A node replies to RING FORCE before it stops, so a script would otherwise meet a closing connection.
func awaitRestart(ctx context.Context, ask *nodeClient, epoch int64) bool {
	redis.SetLogger(&logging.VoidLogger{}) // a node that is down is no failure here
	ctx, cancel := context.WithTimeout(ctx, restartWait)
	defer cancel()
	for ctx.Err() == nil {
		sleep.For(ctx, restartPollEvery)
		if ringEpoch(ctx, ask) > epoch && allAnswer(ctx, ask) {
			return true
		}
	}
	return false
}
