package webconsole

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"

	"shoal/resp"
)

// connection is the in-process connection of one request, so that no request can affect the next.
type connection struct {
	conn    net.Conn
	replies *bufio.Reader
	ctx     context.Context // its end closes conn
	close   context.CancelFunc
}

// connect checks that each of some commands can run without a lasting connection, and logs in as the caller.
func (c caller) connect(r *http.Request, db int, commands ...command) (*connection, error) {
	for _, args := range commands {
		if err := c.node.Entrance.CheckOneShot(args); err != nil {
			return nil, err
		}
	}
	conn, err := c.node.Entrance.Connect(peerOf(r), c.who, db)
	if errors.Is(err, resp.ErrUnavailable) {
		return nil, refuse(http.StatusServiceUnavailable, err.Error())
	} else if err != nil {
		return nil, refuse(http.StatusForbidden, err.Error())
	}
	ctx, cancel := context.WithTimeout(r.Context(), commandTimeout)
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return &connection{conn, bufio.NewReaderSize(conn, maxReplyLine), ctx, cancel}, nil
}

// send writes commands as one pipeline. All their replies must be received before the next call.
func (c *connection) send(commands ...command) {
	var b []byte
	for _, args := range commands {
		b = fmt.Appendf(b, "*%d\r\n", len(args))
		for _, a := range args {
			b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(a), a)
		}
	}
	go func() { _, _ = c.conn.Write(b) }() // the node may reply before it has read all of it
}

// receive returns the next reply.
func (c *connection) receive(f replyFormat) (translation, error) {
	switch reply, err := translateReply(c.replies, f); {
	case err == nil:
		return reply, nil
	case errors.Is(err, errReplyTooLarge):
		return translation{}, refuse(http.StatusUnprocessableEntity, err.Error())
	case c.ctx.Err() != nil:
		return translation{}, refuse(http.StatusGatewayTimeout,
			fmt.Sprintf("the command did not finish within %v; it may or may not take effect", commandTimeout))
	}
	return translation{}, refuse(http.StatusBadGateway,
		"the node closed the connection without a reply; the command may or may not have taken effect")
}

// run sends one command, and returns its reply.
func (c *connection) run(args command, f replyFormat) (translation, error) {
	c.send(args)
	return c.receive(f)
}

// runAll sends a pipeline, and returns its replies, which share the size limit of one.
func (c *connection) runAll(commands []command, f replyFormat) ([]json.RawMessage, error) {
	c.send(commands...)
	var replies []json.RawMessage
	for range commands {
		reply, err := c.receive(f)
		if err != nil {
			return nil, err
		}
		replies = append(replies, reply.json)
		f.used += len(reply.json)
	}
	return replies, nil
}
