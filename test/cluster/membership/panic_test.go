package membership

import (
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/types"
	. "shoal/test/cluster"
)

// A defect in one command must not end its coordinator: the client's next try would end the next owner.
func TestPanickingCommandWritesNothingAndCrashesNoNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three(func(o *node.Options) {
			o.Lacks = func(c types.Code) bool {
				if c == types.Named("append") {
					panic("a defect")
				}
				return false
			}
		}))
		Do(t, nodes[0], "SET", "k", "old")
		for _, c := range nodes {
			_, together := c.TxPipelined(Background, func(p redis.Pipeliner) error {
				p.Set(Background, "{k}2", "new", 0)
				p.Append(Background, "k", "er")
				return nil
			})
			for _, err := range []error{c.Append(Background, "k", "er").Err(), together} {
				if err == nil || !strings.Contains(err.Error(), "met a defect") {
					t.Errorf("APPEND: %v", err)
				}
			}
			Want(t, c, "old", "GET", "k")
			Want(t, c, 0, "EXISTS", "{k}2")
		}
	})
}
