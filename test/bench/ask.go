//go:build linux

package main

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// ask opens a connection for questions that are not measured and closes it afterwards.
func ask(p *launch.Process, question func(*redis.Client) error) error {
	r := redis.NewClient(&redis.Options{Addr: p.Addr, Protocol: 2, DisableIdentity: true, MaxRetries: -1, PoolSize: 1})
	return errors.Join(question(r), r.Close())
}

// silence is a logger that says nothing: a connection that is refused while a server starts is no news.
type silence struct{}

// Printf drops the message.
func (silence) Printf(context.Context, string, ...any) {}
