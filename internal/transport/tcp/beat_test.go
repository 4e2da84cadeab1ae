package tcp

import (
	"slices"
	"testing"
	"time"

	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/simnet"
)

// Nodes that started at different times soon send their heartbeats at the same moment, so that an idle node wakes once
// for all of them.
func TestHeartbeatsAreAligned(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		netw := simnet.New()
		var nodes []*testNode
		for i := range 5 {
			nodes = append(nodes, simNode(t, netw, ring.NodeID(i+1)))
			time.Sleep(47 * time.Millisecond)
		}
		introduce(nodes...)
		time.Sleep(5 * time.Second)
		var moments []time.Duration
		for _, n := range nodes {
			defer n.Close()
			moments = append(moments, time.Since(n.beats.born)-time.Duration(n.beats.last.Load()))
		}
		if d := slices.Max(moments) - slices.Min(moments); d > 10*time.Millisecond {
			t.Errorf("the last signs of life are %v apart: %v", d, moments)
		}
	})
}
