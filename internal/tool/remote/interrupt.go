package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"

	"github.com/redis/go-redis/v9"
)

// NewClient returns a client whose commands end when their context is canceled. A plain client heeds only deadlines,
// and so keeps waiting for a stalled node. The client stays usable, but its other commands in flight fail too.
func NewClient(o *redis.Options) *redis.Client {
	client := redis.NewClient(o)
	client.AddHook(new(interrupter))
	return client
}

// interrupter closes the connections of a client when a command is canceled. It cannot tell which one that uses.
type interrupter struct {
	mu    sync.Mutex
	conns []net.Conn
}

func (i *interrupter) DialHook(dial redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		i.mu.Lock()
		defer i.mu.Unlock()
		i.conns = append(slices.DeleteFunc(i.conns, isClosed), conn)
		return conn, nil
	}
}

// isClosed reports whether a socket has been closed. A wrapper that noticed it would hide the socket from the client,
// which checks idle ones.
func isClosed(conn net.Conn) bool {
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	return err != nil || raw.Control(func(uintptr) {}) != nil
}

func (i *interrupter) ProcessHook(process redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, command redis.Cmder) error {
		return i.watch(ctx, func() error { return process(ctx, command) })
	}
}

func (i *interrupter) ProcessPipelineHook(process redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, commands []redis.Cmder) error {
		return i.watch(ctx, func() error { return process(ctx, commands) })
	}
}

// watch runs a call, and closes no connection after it has returned.
func (i *interrupter) watch(ctx context.Context, call func() error) error {
	done := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(done)
		if errors.Is(ctx.Err(), context.Canceled) {
			i.closeAll()
		}
	})
	err := call()
	inTime := stop()
	if inTime {
		return err
	}
	<-done
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return err
}

func (i *interrupter) closeAll() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, conn := range i.conns {
		_ = conn.Close() // the client may have closed it
	}
	i.conns = nil
}
