package strong

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// pacer keeps a leader's appends to one replica in order. The transport lets small messages overtake a large one, and
// the replica would reject them. Raft would then send the large one again, and with each heartbeat once more.
type pacer struct {
	to      uint64
	after   uint64 // the index before the large append that is in transit
	awaited uint64 // its last index
	transit transit
	behind  []*pb.Message
}

// largeAppendWithin is the time, in ms, that a large append may take besides its Travel time.
const largeAppendWithin = 1000

func lastIndexOf(m *pb.Message) uint64 { return m.GetIndex() + uint64(len(m.Entries)) }

// hold keeps an append for later, unless it has no new entry. It replaces those that it repeats.
func (p *pacer) hold(m *pb.Message) {
	newest := p.awaited
	if n := len(p.behind); n > 0 {
		newest = lastIndexOf(p.behind[n-1])
	}
	if len(m.Entries) > 0 && lastIndexOf(m) > newest {
		repeated := func(x *pb.Message) bool { return x.GetIndex() >= m.GetIndex() }
		p.behind = append(slices.DeleteFunc(p.behind, repeated), m)
	}
}

// pace reports whether an append of the given size may be sent now, and otherwise takes it.
func (l *links) pace(m *pb.Message, size int) (send bool) {
	if i := slices.IndexFunc(l.pacers, func(p pacer) bool { return p.to == m.GetTo() }); i >= 0 {
		l.pacers[i].hold(m)
		return false
	}
	if size > l.cfg.Limits.Chunk {
		wait := l.beginTransit(largeAppendWithin, size)
		l.pacers = append(l.pacers, pacer{to: m.GetTo(), after: m.GetIndex(), awaited: lastIndexOf(m), transit: wait})
	}
	return true
}

// endPacing ends the wait for some large appends, and sends those behind them.
func (l *links) endPacing(which func(*pacer) bool) {
	var behind []*pb.Message
	l.pacers = slices.DeleteFunc(l.pacers, func(p pacer) bool {
		if !which(&p) {
			return false
		}
		behind = append(behind, p.behind...)
		return true
	})
	for _, m := range behind {
		l.sendAppend(m, entryBytes(m.Entries))
	}
}

// skipCommitted removes the entries up to a replica's commit index from an append that also has later ones. Raft would
// ignore the whole append, and a leader on 0.3.0 would then spend a second on each repetition that it holds.
func skipCommitted(m *pb.Message, commit uint64) {
	if commit <= m.GetIndex() || commit >= lastIndexOf(m) {
		return
	}
	known := commit - m.GetIndex()
	m.Index, m.LogTerm = new(commit), new(m.Entries[known-1].GetTerm())
	m.Entries = m.Entries[known:]
}

// answered handles the answer to an append. After a rejection, Raft sends the entries again. So it does after an answer
// from within the large append, by which a replica that lacks skipCommitted names its commit index.
func (l *links) answered(m *pb.Message) {
	ignored := func(p pacer) bool { return p.to == m.GetFrom() && p.after < m.GetIndex() && m.GetIndex() < p.awaited }
	if m.GetReject() || slices.ContainsFunc(l.pacers, ignored) {
		l.dropPacer(m.GetFrom())
	} else {
		l.endPacing(func(p *pacer) bool { return p.to == m.GetFrom() && m.GetIndex() >= p.awaited })
	}
}

func (l *links) dropPacer(to uint64) {
	l.pacers = slices.DeleteFunc(l.pacers, func(p pacer) bool { return p.to == to })
}
