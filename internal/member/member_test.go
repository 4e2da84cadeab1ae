package member

import (
	"bytes"
	"fmt"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// fixture is a member without replicas, and what it has sent. Members that hold data are tested in test/sim.
type fixture struct {
	*Member
	now  int64
	sent map[ring.NodeID][]wire.Message
}

const self, peer, other ring.NodeID = 1, 2, 3

func newFixture(t *testing.T) *fixture {
	b := &fixture{now: 1_000_000, sent: map[ring.NodeID][]wire.Message{}}
	b.Member = New(Config{
		Clock: ClockConfig{Changed: func(bool, int, int) {}}, AwayAfter: 5000,
		Self: self, R: 2, W: 2, Random: func() uint64 { return 1 },
		Frames: FramesConfig{Bytes: 1 << 20, Postpone: true, Emit: func(to ring.NodeID, _ ring.Span, frame []byte) {
			_, items, err := wire.DecodeFrame(bytes.Clone(frame))
			if err != nil {
				t.Fatal(err)
			}
			b.sent[to] = append(b.sent[to], items...)
		}},
	}, nil)
	return b
}

// send sends items in a tick of their own, and returns the keys of all that the peer has got so far.
func (b *fixture) send(to ring.NodeID, items ...wire.Message) (keys string) {
	for _, it := range items {
		b.Send(to, it)
	}
	b.Transmit(b.Header(b.now))
	b.Reset()
	for _, it := range b.sent[to] {
		keys += string(it.Key)
	}
	return keys
}

func named(id ring.NodeID) ring.Member {
	name := fmt.Sprint("n", uint64(id))
	return ring.Member{ID: id, Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1}
}

// withThreeMembers gives the member, but not its machines, a ring map of self, peer and other.
func (b *fixture) withThreeMembers(t *testing.T) *fixture {
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 4, named(self))
	for _, id := range []ring.NodeID{peer, other} {
		var err error
		if m, err = m.WithMember(named(id)); err != nil {
			t.Fatal(err)
		}
	}
	b.maps.ring = m
	b.Roster.install(b.now, nil, m)
	return b
}
