package resptest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"shoal/internal/sleep"
)

// Patience is how long a server may take to start, or to answer a pipeline.
const Patience = 30 * time.Second

// Client is a connection to a server.
type Client struct {
	// Timeout limits each write and the wait for each reply.
	Timeout time.Duration
	// KeepOrder leaves sets and maps as the server sent them. Otherwise replies are normalized.
	KeepOrder bool

	conn   net.Conn
	r      *bufio.Reader
	pushes []Reply
}

// Connect opens a connection, and sends nothing.
func Connect(ctx context.Context, addr string) (*Client, error) {
	conn, err := (&net.Dialer{Timeout: Patience}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return NewClient(conn), nil
}

// NewClient uses an open connection, which may be simulated or encrypted.
func NewClient(conn net.Conn) *Client {
	return &Client{Timeout: Patience, conn: conn, r: bufio.NewReader(conn)}
}

// Dial connects to a server once it takes commands on keys, and chooses protocol 2 or 3. All keys are deleted.
func Dial(ctx context.Context, addr string, protocol int) (*Client, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for {
		c, err := Connect(ctx, addr)
		if err == nil {
			var replies []Reply
			if replies, err = c.Do([][]string{{"hello", strconv.Itoa(protocol)}, {"flushall"}}); err == nil &&
				!replies[0].Failed() && !replies[1].Failed() {
				return c, nil
			}
			c.Close() // the next one may be answered
		}
		if !sleep.For(ctx, 50*time.Millisecond) {
			return nil, fmt.Errorf("%s does not answer: %w", addr, errors.Join(err, ctx.Err()))
		}
	}
}

// Close drops the connection.
func (c *Client) Close() { _ = c.conn.Close() } // what was under way is not waited for

// Ask sends one command and reads its reply. An error reply is not an error.
func (c *Client) Ask(args ...string) (Reply, error) {
	if err := c.Send([][]string{args}); err != nil {
		return Reply{}, err
	}
	return c.Receive()
}

// Do sends commands as one pipeline and reads their replies. After an error, it returns those that arrived.
func (c *Client) Do(commands [][]string) ([]Reply, error) {
	if err := c.Send(commands); err != nil {
		return nil, err
	}
	replies := make([]Reply, 0, len(commands))
	for i := range commands {
		reply, err := c.Receive()
		if err != nil {
			return replies, fmt.Errorf("reply %d of %d: %w", i+1, len(commands), err)
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

// Send sends commands as one pipeline, and does not wait for their replies.
func (c *Client) Send(commands [][]string) error {
	var out []byte
	for _, args := range commands {
		out = append(out, Request(args...)...)
	}
	return c.write(out)
}

// SendInline sends a command as one line, which the server splits into words.
func (c *Client) SendInline(line string) error { return c.write([]byte(line + "\r\n")) }

func (c *Client) write(out []byte) error {
	if err := c.conn.SetWriteDeadline(time.Now().Add(c.Timeout)); err != nil {
		return err
	}
	_, err := c.conn.Write(out)
	return err
}

// Receive reads the next reply. It sets aside the push messages that precede it.
func (c *Client) Receive() (Reply, error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(c.Timeout)); err != nil {
		return Reply{}, err
	}
	for {
		reply, err := Read(c.r)
		if !c.KeepOrder {
			reply = reply.Normalized()
		}
		if err != nil || reply.Kind != '>' {
			return reply, err
		}
		c.pushes = append(c.pushes, reply)
	}
}

// TakePushes returns the push messages that were set aside since the last call.
func (c *Client) TakePushes() []Reply {
	pushes := c.pushes
	c.pushes = nil
	return pushes
}

// HasInput reports whether the server has sent something that was not read yet. It waits for at most a millisecond.
func (c *Client) HasInput() bool {
	if err := c.conn.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		return false
	}
	_, err := c.r.Peek(1)
	return err == nil
}
