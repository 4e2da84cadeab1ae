package node

import (
	"errors"
	"strings"

	"shoal/internal/executor"
)

// ErrLeft is the failure of a node that has finished leaving its cluster.
var ErrLeft = executor.ErrLeft

// Removed reports whether a node ended because it is no longer a member: it left, or was replaced, forgotten or
// excluded by RING FORCE. Starting it again with the same data directory cannot change that.
//
// The causes are recognised by their text, because that is all that a peer sends.
func Removed(cause error) bool {
	return cause != nil && (errors.Is(cause, ErrLeft) ||
		strings.HasPrefix(cause.Error(), "this node is no longer a member") ||
		strings.HasPrefix(cause.Error(), "this node was given up"))
}
