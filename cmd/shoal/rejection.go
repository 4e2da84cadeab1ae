package main

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

// rejections is a hook that reports why a node has rejected a connection. The node sends one error and closes it.
// go-redis takes that error for a server without HELLO, and would report only the broken pipe of its next command.
type rejections struct{}

func (rejections) DialHook(dial redis.DialHook) redis.DialHook { return dial }

func (rejections) ProcessPipelineHook(process redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return process
}

// ProcessHook returns errors that are not replies, because only those end the handshake.
func (rejections) ProcessHook(process redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, command redis.Cmder) error {
		err := process(ctx, command)
		switch {
		case redis.HasErrorPrefix(err, "DENIED"):
			return errors.New("the node is in protected mode because it has no password: " +
				"run this on its machine with --at 127.0.0.1:PORT, or start it with --requirepass-file FILE")
		case redis.HasErrorPrefix(err, "max number of clients reached"):
			return errors.New("the node has reached maxclients: close some clients, or name another node with --at")
		}
		return err
	}
}
