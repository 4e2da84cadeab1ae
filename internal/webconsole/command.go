package webconsole

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"shoal/resp"
	"shoal/ring"
)

type commandRequest struct {
	Args []argument `json:"args"`
	DB   int        `json:"db"`
	Cut  int        `json:"cut"`  // the longest string to return whole, in bytes; 0: no limit
	Node string     `json:"node"` // "": the one that serves the console
}

type commandReply struct {
	Reply json.RawMessage `json:"reply"`
}

// argument is a JSON string, or any bytes as {"base64": "..."}.
type argument []byte

func (a *argument) UnmarshalJSON(raw []byte) error {
	var text *string
	if json.Unmarshal(raw, &text) == nil && text != nil {
		*a = []byte(*text)
		return nil
	}
	var b binary
	if json.Unmarshal(raw, &b) != nil || b.Bytes == nil {
		return errors.New(`an argument must be a string or {"base64": "..."}`)
	}
	if b.Length != 0 {
		return errors.New("an argument is only the beginning of a longer string")
	}
	*a = b.Bytes
	return nil
}

// arguments validates the request, and returns its command.
func (q commandRequest) arguments() (args [][]byte, err error) {
	switch {
	case len(q.Args) == 0:
		return nil, errors.New("args must begin with the name of a command")
	case q.DB < 0 || q.DB >= ring.Databases:
		return nil, fmt.Errorf("db must be a number from 0 to %d", ring.Databases-1)
	case q.Cut < 0:
		return nil, errors.New("cut must not be negative")
	}
	for _, a := range q.Args {
		args = append(args, a)
	}
	return args, nil
}

// runCommand runs one command on a connection of its own, so that no request can affect the next.
func (a *api) runCommand(r *http.Request, q commandRequest) (out commandReply, err error) {
	args, err := q.arguments()
	if err != nil {
		return out, err
	}
	c := callerOf(r)
	if q.Node != "" {
		if c.node, err = a.find(q.Node); err != nil {
			return out, err
		}
	}
	if err := c.node.Entrance.CheckOneShot(args); err != nil {
		return out, err
	}
	conn, err := c.node.Entrance.Connect(peerOf(r), c.who, q.DB)
	if errors.Is(err, resp.ErrUnavailable) {
		return out, refuse(http.StatusServiceUnavailable, err.Error())
	} else if err != nil {
		return out, refuse(http.StatusForbidden, err.Error())
	}
	ctx, cancel := context.WithTimeout(r.Context(), commandTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	go func() { _, _ = conn.Write(encodeCommand(args)) }() // the node may reply before it has read all of it
	switch out.Reply, err = translateReply(conn, q.Cut); {
	case err == nil:
		return out, nil
	case errors.Is(err, errReplyTooLarge):
		return out, refuse(http.StatusUnprocessableEntity, err.Error())
	case ctx.Err() != nil:
		return out, refuse(http.StatusGatewayTimeout,
			fmt.Sprintf("the command did not finish within %v; it may or may not take effect", commandTimeout))
	}
	return out, refuse(http.StatusBadGateway,
		"the node closed the connection without a reply; the command may or may not have taken effect")
}

func encodeCommand(args [][]byte) []byte {
	b := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, a := range args {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(a), a)
	}
	return b
}
