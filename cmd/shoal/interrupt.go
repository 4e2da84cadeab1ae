package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"time"

	"shoal/internal/sleep"
)

// slowUndo is how long an interrupted import may undo its writes before it says so.
const slowUndo = 2 * time.Second

// offerExit lets a second Ctrl-C end an import that is slow to undo its writes, as it is while a node is stalled.
func offerExit(ctx context.Context, notes io.Writer) (withdraw func()) {
	offered, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		if !sleep.For(offered, slowUndo) {
			return
		}
		signal.Reset(os.Interrupt)
		fmt.Fprintln(notes, "Undoing the import, or finishing it if the log is fully applied. Press Ctrl-C again to "+
			"exit now, which leaves its databases read-only until you run shoal import --set-aside put-back.")
	})
	return func() {
		stop()
		cancel()
	}
}

// interruptibly runs a call that ignores its context while it blocks, such as a read from a terminal or from a node.
// If the context ends first, the call is left running: its caller closes the connection, or the process exits.
func interruptibly[T any](ctx context.Context, call func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := call()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
