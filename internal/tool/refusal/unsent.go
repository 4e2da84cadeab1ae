package refusal

import (
	"errors"
	"net"
)

// Unsent reports whether a command was never sent, because the client could not connect.
func Unsent(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}
