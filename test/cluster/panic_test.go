package cluster

import (
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/types"
)

// A defect in one command must not end its coordinator: the client's next try would end the next owner.
func TestPanickingCommandWritesNothingAndCrashesNoNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three(func(o *node.Options) {
			o.Lacks = func(c types.Code) bool {
				if c == types.Named("append") {
					panic("a defect")
				}
				return false
			}
		}))
		do(t, nodes[0], "SET", "k", "old")
		for _, c := range nodes {
			_, together := c.TxPipelined(background, func(p redis.Pipeliner) error {
				p.Set(background, "{k}2", "new", 0)
				p.Append(background, "k", "er")
				return nil
			})
			for _, err := range []error{c.Append(background, "k", "er").Err(), together} {
				if err == nil || !strings.Contains(err.Error(), "met a defect") {
					t.Errorf("APPEND: %v", err)
				}
			}
			want(t, c, "old", "GET", "k")
			want(t, c, 0, "EXISTS", "{k}2")
		}
	})
}
