package member

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// fences are the boots whose frames are dropped, because a survey has asked about them.
//
// A fence only has to outlast the handshakes that an ended boot had begun, which take seconds. It must not last
// forever: a surveyor that has missed a peer's restart can ask about a boot that is running. That survey fails, but the
// fence would cut the peer off.
type fences struct {
	list       []fence     // newest last
	latest     []wire.Boot // the earlier boots of their nodes are fenced too
	latestLeft int64       // ms
	ticked     int64
}

type fence struct {
	boot causal.Actor
	left int64 // ms
}

const (
	maxFenced   = 1024
	fencePeriod = 30_000 // ms
	// maxFenceTick is the most that one tick counts, in ms: no handshake makes progress while the node is paused.
	maxFenceTick = 1000
)

// Fenced reports whether all frames of a peer's boot must be dropped, also on a connection that was established later.
func (m *Member) Fenced(peer ring.NodeID, boot causal.Actor) bool {
	return m.fences.has(boot) || m.fences.precedesLatest(peer, boot)
}

// raiseFences adds the fences of the surveys that have been answered.
func (m *Member) raiseFences() {
	m.fences.add(m.Retirer.Fenced())
	if boots := m.Sealer.Fenced(); boots != nil {
		m.fences.latest, m.fences.latestLeft = boots, fencePeriod
	}
}

// precedesLatest goes by the time in the boot IDs. So a peer that restarts with its clock set back to before its
// previous start is fenced too, for the rest of the period.
func (f *fences) precedesLatest(peer ring.NodeID, boot causal.Actor) bool {
	return f.latestLeft > 0 &&
		slices.ContainsFunc(f.latest, func(b wire.Boot) bool { return b.Node == peer && boot < b.Incarnation })
}

func (f *fences) has(boot causal.Actor) bool {
	return slices.ContainsFunc(f.list, func(x fence) bool { return x.boot == boot })
}

// add fences boots for a full period.
func (f *fences) add(boots []causal.Actor) {
	for _, boot := range boots {
		f.list = slices.DeleteFunc(f.list, func(x fence) bool { return x.boot == boot })
		f.list = append(f.list, fence{boot, fencePeriod})
	}
	f.list = slices.Delete(f.list, 0, max(0, len(f.list)-maxFenced))
}

// tick lifts the fences whose period is over.
func (f *fences) tick(now int64) {
	passed := min(now-f.ticked, maxFenceTick)
	f.latestLeft = max(0, f.latestLeft-passed)
	f.ticked = now
	for i := range f.list {
		f.list[i].left -= passed
	}
	f.list = slices.DeleteFunc(f.list, func(x fence) bool { return x.left <= 0 })
}
