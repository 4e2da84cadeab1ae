package strong

import (
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"shoal/internal/binread"
	"shoal/ring"
)

// pacedLinks are those of a leader whose followers 2 and 3 are on the nodes with the same numbers.
type pacedLinks struct {
	*links
	t *testing.T
}

func newPacedLinks(t *testing.T) pacedLinks {
	e := &env{cfg: Config{Limits: DefaultLimits}, stats: &Stats{}, peers: []*peer{{id: 2}, {id: 3}}}
	l := &links{env: e, disk: &disk{env: e}, self: 1}
	l.heard(2, 2)
	l.heard(3, 3)
	return pacedLinks{l, t}
}

func (l pacedLinks) append(to, index uint64, bytes int) {
	l.transmit(&pb.Message{
		Type: pb.MsgApp.Enum(), To: new(to), Index: new(index - 1),
		Entries: []*pb.Entry{{Index: new(index), Data: make([]byte, bytes)}},
	})
}

// wantSent checks the last indexes of the appends that were sent to a node since the previous call.
func (l pacedLinks) wantSent(to ring.NodeID, want ...uint64) {
	l.t.Helper()
	var got []uint64
	for _, out := range l.out {
		body, m := binread.New(out.Msg.Blob), new(pb.Message)
		_, _, _ = body.Uvarint(), body.Uvarint(), body.Uvarint()
		if err := proto.Unmarshal(body.Rest(), m); err != nil {
			l.t.Fatal(err)
		}
		if out.To == to {
			got = append(got, lastIndexOf(m))
		}
	}
	l.out = nil
	if !slices.Equal(got, want) {
		l.t.Errorf("node %d is sent %v, want %v", to, got, want)
	}
}

func TestAppendsWaitBehindALargeOne(t *testing.T) {
	answer := func(from, index uint64) func(pacedLinks) {
		return func(l pacedLinks) { l.answered(&pb.Message{From: &from, Index: &index}) }
	}
	for name, x := range map[string]struct {
		then func(l pacedLinks)
		sent []uint64
	}{
		"answered":         {answer(2, 5), []uint64{6, 7}},
		"an older answer":  {answer(2, 4), nil},
		"another follower": {answer(3, 5), nil},
		"lost": {func(l pacedLinks) {
			l.now += largeAppendWithin
			l.tick()
		}, []uint64{6, 7}},
		"rejected, and Raft starts over": {func(l pacedLinks) {
			l.answered(&pb.Message{From: new(uint64(2)), Reject: new(true)})
			l.append(2, 4, 1)
		}, []uint64{4}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newPacedLinks(t)
			l.append(2, 5, DefaultLimits.Chunk)
			for _, index := range []uint64{5, 6, 6, 7} {
				l.append(2, index, 1)
			}
			l.wantSent(2, 5)
			l.append(3, 6, 1)
			l.wantSent(3, 6)
			x.then(l)
			l.wantSent(2, x.sent...)
		})
	}
}

// A replica whose answers were held up is probed again and again from the same index. It ignores those appends once it
// knows that index to be committed.
func TestAnIgnoredLargeAppendHoldsUpNoOther(t *testing.T) {
	l := newPacedLinks(t)
	probe := func(last uint64) {
		m := &pb.Message{Type: pb.MsgApp.Enum(), To: new(uint64(2)), Index: new(uint64(4))}
		for index := uint64(5); index <= last; index++ {
			m.Entries = append(m.Entries, &pb.Entry{Index: new(index), Data: make([]byte, DefaultLimits.Chunk)})
		}
		l.transmit(m)
	}
	for last := uint64(7); last < 12; last++ {
		probe(last)
	}
	l.wantSent(2, 7)
	if held := len(l.pacers[0].behind); held != 1 {
		t.Errorf("%d appends are held, of which the last repeats the others", held)
	}
	l.answered(&pb.Message{From: new(uint64(2)), Index: new(uint64(6))})
	l.append(2, 7, 1)
	l.wantSent(2, 7)
}

func TestAnAppendFromBeforeTheCommitIndexKeepsItsNewEntries(t *testing.T) {
	terms := []uint64{2, 3, 3, 4} // of the entries 11 to 14
	for _, c := range []struct{ commit, index, logTerm uint64 }{
		{9, 10, 1}, {10, 10, 1}, {11, 11, 2}, {13, 13, 3}, {14, 10, 1}, {20, 10, 1},
	} {
		m := &pb.Message{Index: new(uint64(10)), LogTerm: new(uint64(1))}
		for i, term := range terms {
			m.Entries = append(m.Entries, &pb.Entry{Index: new(uint64(11 + i)), Term: new(term)})
		}
		skipCommitted(m, c.commit)
		first := m.Entries[0].GetIndex()
		if m.GetIndex() != c.index || m.GetLogTerm() != c.logTerm || first != c.index+1 || lastIndexOf(m) != 14 {
			t.Errorf("with commit index %d the append is %v", c.commit, m)
		}
	}
}
