package tcp

import (
	"errors"
	"testing"

	"shoal/test/bubble"
	"shoal/test/simnet"
)

func TestAPeerBelowTheRequiredLevelIsDisconnectedAndRefused(t *testing.T) {
	for _, strict := range []int{0, 1} { // the dialler, and the acceptor
		bubble.Test(t, func(t *testing.T) {
			netw := simnet.New()
			nodes := []*testNode{simNode(t, netw, 1), simNode(t, netw, 2)}
			defer nodes[0].Close()
			defer nodes[1].Close()
			introduce(nodes...)
			settle()
			n, other := nodes[strict], nodes[1-strict]
			level := other.cfg.Self().Level()
			n.RequireLevel(level)
			settle()
			want(t, "events at the peer's level", len(n.history()), 1)

			n.RequireLevel(level + 1)
			settle()
			want(t, "the cause is the level", errors.Is(n.lastCause(), ErrLevel), true)
			want(t, "events", []int{len(n.history()), len(other.history())}, []int{2, 2})
		})
	}
}
