package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strconv"
	"time"
)

// three starts three nodes that reach each other without the proxy, which would be part of every figure.
func (h *house) three(ctx context.Context) ([]*node, error) {
	nodes := []*node{h.node(0, "a"), h.node(1, "b"), h.node(2, "c")}
	return nodes, cluster(ctx, nodes...)
}

// bare is a connection without a client library, which would take more of the machine than the nodes do.
type bare struct {
	net.Conn
	in  *bufio.Reader
	out []byte
}

// dialBare connects until the context ends.
func dialBare(ctx context.Context, addr string) (*bare, error) {
	conn, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return &bare{Conn: conn, in: bufio.NewReader(conn)}, nil
}

// add appends a command to those that exchange sends.
func (b *bare) add(args ...string) {
	b.out = append(strconv.AppendInt(append(b.out, '*'), int64(len(args)), 10), "\r\n"...)
	for _, arg := range args {
		b.out = append(strconv.AppendInt(append(b.out, '$'), int64(len(arg)), 10), "\r\n"...)
		b.out = append(append(b.out, arg...), "\r\n"...)
	}
}

// exchange sends what was added, and wants these lines back.
func (b *bare) exchange(lines ...string) error {
	_, err := b.Write(b.out)
	b.out = b.out[:0]
	if err != nil {
		return err
	}
	return b.expect(lines...)
}

func (b *bare) expect(lines ...string) error {
	for _, want := range lines {
		got, _, err := b.in.ReadLine()
		if err != nil {
			return fmt.Errorf("want %q: %w", want, err)
		}
		if string(got) != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
	}
	return nil
}
