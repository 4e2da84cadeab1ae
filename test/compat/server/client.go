package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"
)

// Client is a connection to a server.
type Client struct {
	conn net.Conn
	r    *bufio.Reader
}

// Dial connects to a server once it takes commands on keys, and chooses protocol 2 or 3. All keys are deleted.
func Dial(ctx context.Context, addr string, protocol int) (*Client, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		if err == nil {
			c := &Client{conn: conn, r: bufio.NewReader(conn)}
			var replies []Reply
			if replies, err = c.Do([][]string{{"hello", strconv.Itoa(protocol)}, {"flushall"}}); err == nil &&
				!replies[0].Failed() && !replies[1].Failed() {
				return c, nil
			}
			c.Close() // the next one may be answered
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%s does not answer: %w", addr, errors.Join(err, ctx.Err()))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Close drops the connection.
func (c *Client) Close() { _ = c.conn.Close() } // what was under way is not waited for

// Do sends commands as one pipeline and reads their replies.
func (c *Client) Do(commands [][]string) ([]Reply, error) {
	var out []byte
	for _, args := range commands {
		out = fmt.Appendf(out, "*%d\r\n", len(args))
		for _, arg := range args {
			out = fmt.Appendf(out, "$%d\r\n%s\r\n", len(arg), arg)
		}
	}
	if err := c.conn.SetDeadline(time.Now().Add(Patience)); err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(out); err != nil {
		return nil, err
	}
	replies := make([]Reply, len(commands))
	for i := range replies {
		var err error
		if replies[i], err = Read(c.r); err != nil {
			return nil, fmt.Errorf("reply %d of %d: %w", i+1, len(commands), err)
		}
	}
	return replies, nil
}
