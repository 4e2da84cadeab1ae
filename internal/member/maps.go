package member

import (
	"bytes"
	"errors"
	"fmt"

	"shoal/handoff"
	"shoal/internal/wire"
	"shoal/ring"
)

// maps is the ring map that the member has, and its part in deciding the next one.
type maps struct {
	ring     *ring.Map // nil: none yet
	encoded  []byte    // it
	agree    *ring.Agreement
	acceptor ring.AcceptorState // as it is on the disk
	asked    map[ring.NodeID]int64
}

func (x *maps) make(cfg *Config) {
	x.acceptor, x.asked = cfg.Acceptor, map[ring.NodeID]int64{}
	x.agree = ring.NewAgreement(cfg.Self, nil, cfg.Acceptor, cfg.Random())
}

// askAgain is after how many ms a peer is asked again for its map.
const askAgain = 100

// Map is the ring map, nil before there is one.
func (m *Member) Map() *ring.Map { return m.maps.ring }

// Past is what a member knows of itself when it gets its first ring map.
type Past struct {
	Kept     bool // the map was on its disk: it was a member before this boot
	Replaces bool // it was made in the place of a member that is gone
}

// Begin gives the member its first ring map, which is on its disk.
func (m *Member) Begin(now int64, r *ring.Map, past Past) error {
	m.past = past
	return m.install(now, r)
}

// Adopt keeps a newer ring map, goes by it, and tells everybody, before anything that it says by that map.
func (m *Member) Adopt(now int64, r *ring.Map) {
	was := m.maps.ring
	if was == nil || r.Epoch <= was.Epoch {
		return
	}
	if !r.Knows(m.cfg.Self) {
		m.Moves.unlisted(r)
		return
	}
	if !m.store.KeepMap(r) {
		return // peers that have it say so with each frame, and it is asked for again
	}
	if err := m.install(now, r); err != nil {
		m.cfg.Failed(fmt.Errorf("the ring map of epoch %d cannot be used: %w", r.Epoch, err))
		return
	}
	// also those that the newer one does not list any more: each must hear that it is no member
	for _, x := range was.Members {
		if m.Linked(x.ID) {
			m.ShowMap(x.ID)
		}
	}
}

// install makes the replicas that a ring map asks for, and gives it to the machines. A replica that it makes is not
// whole until it has pulled; one that was kept is, unless this boot may have lost a tail.
func (m *Member) install(now int64, r *ring.Map) error {
	was, self := m.maps.ring, m.cfg.Self
	if was != nil && r.Epoch <= was.Epoch {
		return nil
	}
	if !r.Knows(self) {
		return fmt.Errorf("the ring map of epoch %d does not list this node", r.Epoch)
	}
	whole := m.Syncer.InSync
	if was == nil {
		whole = func(ring.Partition) bool { return !m.store.TailMayBeLost() }
		if m.store.TailMayBeLost() {
			if err := handoff.DoubtLearners(r.Q, m.store); err != nil {
				return err
			}
		}
	}
	if err := handoff.AssignRoles(r, self, m.store, whole); err != nil {
		return err
	}
	// A founder is whole from the start. But one of several that has the map without its replicas has lost them.
	founded := was == nil && r.Epoch == 1 && (!m.past.Kept || len(r.Members) == 1)
	made, err := m.makeReplicas(r, founded)
	if err != nil {
		return err
	}
	trusted := func(p ring.Partition) bool {
		switch {
		case was != nil && was.Position(p, self) >= 0:
			return m.Syncer.InSync(p)
		case made[p]:
			return founded
		}
		return !m.store.TailMayBeLost()
	}
	m.maps.ring, m.maps.encoded = r, r.Append(nil)
	if m.Coord.Install(now, r); founded {
		m.Coord.Grants.None()
	}
	m.Comparer.Install(now, r)
	m.Keeper.Install(now, r)
	m.Syncer.Install(now, r, trusted)
	m.FullSyncer.Install(now, r)
	m.Collector.Install(now, r)
	m.Retirer.Install(r)
	m.Leaver.Install(now, r)
	m.Mover.Install(now, r)
	m.Roster.install(now, was, r)
	m.Clock.judge(now)
	m.cfg.Installed(was, r)
	m.perform(now, m.maps.agree.Install(r))
	return nil
}

// makeReplicas makes those that a ring map asks for and this member does not have. They are to be filled where it
// stands in another's place, or had them before and lost them; a member that joins an empty cluster only pulls.
func (m *Member) makeReplicas(r *ring.Map, founded bool) (made map[ring.Partition]bool, err error) {
	var list []ring.Partition
	made = map[ring.Partition]bool{}
	for i := range r.Q {
		if p := ring.Partition(i); r.Position(p, m.cfg.Self) >= 0 && m.store.Replica(p) == nil {
			list, made[p] = append(list, p), true
		}
	}
	switch {
	case len(list) == 0:
		return nil, nil
	case !founded && (m.past.Kept || handoff.NeedsFullSync(r, m.past.Replaces)):
		return made, m.store.CreateSyncing(list...)
	}
	return made, m.store.Create(list...)
}

// perform does what the agreement asks for, in its order: durable first, then sent.
func (m *Member) perform(now int64, e ring.AgreeEffects) {
	x := &m.maps
	if e.Persist != nil {
		if !m.store.KeepAcceptor(e.Persist) {
			// What could not be kept was never said: the agreement goes on from what is on the disk, as after a crash.
			x.agree = ring.NewAgreement(m.cfg.Self, x.ring, x.acceptor, m.cfg.Random())
			return
		}
		x.acceptor = *e.Persist
	}
	for _, s := range e.Sends {
		m.Send(s.To, wire.Item{Kind: wire.ItemAgree, Blob: s.Msg.Append(nil)})
	}
	if e.Decided != nil {
		m.Adopt(now, e.Decided)
	}
}

// Propose begins the agreement on a map that follows the member's.
func (m *Member) Propose(now int64, next *ring.Map) error {
	e, err := m.maps.agree.Propose(now, next)
	if err == nil {
		m.perform(now, e)
	}
	return err
}

// Proposing reports whether a map of this member's is being decided.
func (m *Member) Proposing() bool { return m.maps.agree.Proposing() }

// ShowMap has a peer sent this member's ring map before anything else: see Admit.
func (m *Member) ShowMap(peer ring.NodeID) {
	if m.maps.ring != nil {
		m.out.ahead = append(m.out.ahead, wire.Out{To: peer, Item: wire.Item{Kind: wire.ItemMap, Blob: m.maps.encoded}})
	}
}

// Admit takes in the ring maps of a frame, and reports whether the rest may be taken in. Whoever acts for a place by a
// newer map must not be heard by those who go by an older one, in which another member has the place: so a map goes
// before all that is said by it. That a frame comes without it means that this member could not keep it: then it is
// asked for again.
func (m *Member) Admit(now int64, from ring.NodeID, epoch uint64, items []wire.Item) bool {
	x := &m.maps
	for i := range items {
		if blob := items[i].Blob; items[i].Kind == wire.ItemMap && len(blob) > 0 && x.ring != nil &&
			!bytes.Equal(blob, x.encoded) {
			r, err := ring.DecodeMap(blob)
			if err == nil && r.Cluster != x.ring.Cluster {
				err = errors.New("it belongs to another cluster")
			}
			if err != nil {
				m.cfg.Unreadable(from, err)
				continue
			}
			m.Adopt(now, r)
		}
	}
	if x.ring == nil || epoch <= x.ring.Epoch {
		return x.ring == nil || x.ring.Knows(from)
	}
	if now-x.asked[from] > askAgain {
		x.asked[from] = now
		m.Send(from, wire.Item{Kind: wire.ItemMap})
	}
	return false
}
