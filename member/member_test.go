package member

import (
	"bytes"
	"testing"

	"shoal/ring"
	"shoal/wire"
)

// bench is a member without replicas, and what it has sent. Members that hold data are tried in test/sim.
type bench struct {
	*Member
	now  int64
	sent map[ring.NodeID][]wire.Item
}

const self, peer, other ring.NodeID = 1, 2, 3

func newBench(t *testing.T) *bench {
	b := &bench{now: 1_000_000, sent: map[ring.NodeID][]wire.Item{}}
	b.Member = New(Config{
		Self: self, R: 2, W: 2, Random: func() uint64 { return 1 },
		Frames: FramesConfig{Bytes: 1 << 20, Postpone: true, Emit: func(to ring.NodeID, frame []byte) {
			_, items, err := wire.DecodeFrame(bytes.Clone(frame))
			if err != nil {
				t.Fatal(err)
			}
			b.sent[to] = append(b.sent[to], items...)
		}},
	}, nil)
	return b
}

// tell sends items in a tick of their own, and returns the keys of all that the peer has got so far.
func (b *bench) tell(to ring.NodeID, items ...wire.Item) (keys string) {
	for _, it := range items {
		b.Send(to, it)
	}
	b.Transmit(wire.Header{})
	b.Reset()
	for _, it := range b.sent[to] {
		keys += string(it.Key)
	}
	return keys
}
