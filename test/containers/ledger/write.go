package main

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	interval = 25 * time.Millisecond
	// keysPerClient makes the writer connect often, because only a new connection meets the Service, the Sentinels and
	// the password check.
	keysPerClient = 20
	deleteEvery   = 7
)

// writer appends to a journal.
type writer struct {
	journal *json.Encoder
	next    int
	pace    *time.Ticker
}

// write continues a journal until the context ends.
func write(ctx context.Context, t *target, path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	earlier, err := readJournal(path)
	if err != nil {
		return err
	}
	w := writer{journal: json.NewEncoder(file), next: len(earlier), pace: time.NewTicker(interval)}
	defer w.pace.Stop()
	for ctx.Err() == nil {
		if err := w.useNewClient(t); err != nil {
			return err
		}
	}
	return nil
}

// useNewClient writes some keys, or fewer if a command fails.
func (w *writer) useNewClient(t *target) error {
	client, err := t.client()
	if err != nil {
		return err
	}
	defer client.Close()
	for range keysPerClient {
		<-w.pace.C
		e := entry{Number: w.next}
		w.next++
		e.Outcome, err = writeKey(client, e)
		if err != nil {
			e.Error = err.Error()
		}
		e.At = time.Now()
		if err := w.journal.Encode(e); err != nil {
			return err
		}
		if e.Outcome == unknown {
			break
		}
	}
	return nil
}

// writeKey stores a key. It deletes some keys again, so that a check also notices keys that come back.
func writeKey(client redis.UniversalClient, e entry) (outcome, error) {
	ctx := context.Background()
	if err := client.Set(ctx, e.key(), e.value(), 0).Err(); err != nil {
		return unknown, err
	}
	if e.Number%deleteEvery != 0 {
		return stored, nil
	}
	if err := client.Del(ctx, e.key()).Err(); err != nil {
		return unknown, err
	}
	return deleted, nil
}
