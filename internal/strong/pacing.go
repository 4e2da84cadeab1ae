package strong

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// pacer keeps a leader's appends to one replica in order. The transport lets small messages overtake a large one, and
// the replica would reject them. Raft would then send the large one again, and with each heartbeat once more.
type pacer struct {
	to      uint64
	awaited uint64 // the last index of the large append that is in transit
	until   int64  // when it counts as lost
	behind  []*pb.Message
}

// largeAppendWithin is the time, in ms, that a large append may take besides its Travel time.
const largeAppendWithin = 1000

func lastIndexOf(m *pb.Message) uint64 { return m.GetIndex() + uint64(len(m.Entries)) }

// hold keeps an append for later, unless it has no new entry.
func (p *pacer) hold(m *pb.Message) {
	newest := p.awaited
	if n := len(p.behind); n > 0 {
		newest = lastIndexOf(p.behind[n-1])
	}
	if len(m.Entries) > 0 && lastIndexOf(m) > newest {
		p.behind = append(p.behind, m)
	}
}

// pace reports whether an append of the given size may be sent now, and otherwise takes it.
func (l *links) pace(m *pb.Message, size int) (send bool) {
	if i := slices.IndexFunc(l.pacers, func(p pacer) bool { return p.to == m.GetTo() }); i >= 0 {
		l.pacers[i].hold(m)
		return false
	}
	if size > l.cfg.Limits.Chunk {
		until := l.now + largeAppendWithin + l.cfg.Travel.Time(size)
		l.pacers = append(l.pacers, pacer{to: m.GetTo(), awaited: lastIndexOf(m), until: until})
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
		l.transmit(m)
	}
}

// answered handles the answer to an append. After a rejection, Raft sends the entries again.
func (l *links) answered(m *pb.Message) {
	if m.GetReject() {
		l.dropPacer(m.GetFrom())
	} else {
		l.endPacing(func(p *pacer) bool { return p.to == m.GetFrom() && m.GetIndex() >= p.awaited })
	}
}

func (l *links) dropPacer(to uint64) {
	l.pacers = slices.DeleteFunc(l.pacers, func(p pacer) bool { return p.to == to })
}
