package main

import "context"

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
