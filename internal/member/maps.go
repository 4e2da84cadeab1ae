package member

import (
	"bytes"
	"errors"
	"fmt"

	"shoal/handoff"
	"shoal/internal/wire"
	"shoal/ring"
)

// maps holds the member's ring map and its part in deciding the next one.
type maps struct {
	ring     *ring.Map // nil: none yet
	site     *ring.Map // ring as this member's site sees it
	own      *ring.Map // ring within this member's span
	encoded  []byte    // the encoding of ring
	agree    *ring.Agreement
	acceptor ring.AcceptorState // as stored on disk
	asked    map[ring.NodeID]int64
	raiseAt  int64 // when to propose the next feature level; 0: not planned

	quietUntil int64 // it proposes nothing before then: see Origin.RestoredAlone
}

func (x *maps) make(cfg *Config) {
	x.acceptor, x.asked = cfg.Acceptor, map[ring.NodeID]int64{}
	x.agree = ring.NewAgreement(cfg.Self, nil, cfg.Acceptor, cfg.Random())
}

// mapRequestEvery is the minimum interval, in milliseconds, between requests for a peer's map.
const mapRequestEvery = 100

// Map returns the ring map, or nil before there is one.
func (m *Member) Map() *ring.Map { return m.maps.ring }

// SiteMap returns the ring map as this member's site sees it, or nil before there is one: see ring.Map.SeenFrom.
func (m *Member) SiteMap() *ring.Map { return m.maps.site }

// SpanMap returns the ring map within this member's span, or nil before there is one: see ring.Map.Within.
func (m *Member) SpanMap() *ring.Map { return m.maps.own }

// Origin describes how a member came to have its first ring map.
type Origin struct {
	WasMember bool // the map was on its disk: it was a member before this start
	Replaces  bool // it was created to replace a lost member
	// RestoredAlone says that the map has one member, and comes from a copy. The member is its own majority, so it
	// gives the nodes that may have joined since a moment to find it, before it decides maps that contradict theirs.
	RestoredAlone bool
}

// restoredQuiet is that moment, in ms.
const restoredQuiet = 2000

// Start gives the member its first ring map, which must already be on disk.
func (m *Member) Start(now int64, r *ring.Map, origin Origin) error {
	m.origin = origin
	if origin.RestoredAlone {
		m.maps.quietUntil = now + restoredQuiet
	}
	return m.install(now, r)
}

// Adopt stores and installs a newer ring map, and sends it to all peers ahead of any message that depends on it.
func (m *Member) Adopt(now int64, r *ring.Map) {
	was := m.maps.ring
	if was == nil || r.Epoch <= was.Epoch {
		return
	}
	if !r.Knows(m.cfg.Self) {
		if m.Moves.onRemoved(r) {
			m.cfg.Removed(r)
		}
		return
	}
	if !m.store.KeepMap(r) {
		return // the peers' frame headers show the newer epoch, so it is requested again
	}
	if err := m.install(now, r); err != nil {
		m.cfg.Failed(fmt.Errorf("the ring map of epoch %d cannot be used: %w", r.Epoch, err))
		return
	}
	// Use the old member list, so that removed members learn of their removal.
	for _, x := range was.Members {
		if m.Connected(x.ID) {
			m.SendMap(x.ID)
		}
	}
}

// install creates the replicas that a ring map requires, and passes the map to the state machines. A new replica is not
// in sync until it has synced. An existing one is, unless the node may have lost recent writes.
func (m *Member) install(now int64, r *ring.Map) error {
	was, self := m.maps.ring, m.cfg.Self
	if was != nil && r.Epoch <= was.Epoch {
		return nil
	}
	if !r.Knows(self) {
		return fmt.Errorf("the ring map of epoch %d does not list this node", r.Epoch)
	}
	if err := CheckLevel(r, ring.LatestLevel); err != nil {
		return err
	}
	inSync := m.Syncer.InSync
	if was == nil {
		inSync = func(ring.Partition) bool { return !m.store.TailMayBeLost() }
		if m.store.TailMayBeLost() {
			if err := handoff.DowngradeRetired(r.Q, m.store); err != nil {
				return err
			}
		}
	}
	own := r.Within(m.cfg.Span)
	if err := handoff.AssignRoles(own, self, m.store, inSync); err != nil {
		return err
	}
	// An initial member starts in sync. But if it is one of several, and has the map on disk without its replicas, it
	// has lost them.
	bootstrapped := was == nil && r.Epoch == 1 && (!m.origin.WasMember || len(r.Members) == 1)
	made, err := m.createReplicas(own, bootstrapped)
	if err != nil {
		return err
	}
	trusted := func(p ring.Partition) bool {
		switch {
		case !m.cfg.Span.Has(p, r.Q):
			return false
		case was != nil && was.Position(p, self) >= 0:
			return m.Syncer.InSync(p)
		case made[p]:
			return bootstrapped
		}
		return !m.store.TailMayBeLost()
	}
	m.followQuorums(was, r)
	m.maps.ring, m.maps.site, m.maps.own, m.maps.encoded = r, r.SeenFrom(self), own, r.Append(nil)
	m.Coord.Install(now, own)
	if bootstrapped {
		m.Coord.Grants.Bootstrapped()
	}
	m.Comparer.Install(now, own)
	m.Keeper.Install(now, m.maps.site.Within(m.cfg.Span))
	m.Syncer.Install(now, own, trusted)
	m.FullSyncer.Install(now, own)
	m.Collector.Install(now, own)
	m.Retirer.Install(own)
	m.Sealer.Install(own)
	m.Leaver.Install(now, own)
	m.Mover.Install(now, r)
	m.HomeMover.Install(now, r)
	m.lags.install(r, self)
	if was == nil {
		m.back = homeReturn{returning: true, peers: map[ring.NodeID]uint32{}}
	}
	m.followReturn(now)
	entry, _ := r.Member(self)
	m.Moves.install(now, entry.State)
	m.Moves.short = r.ShortPlans() != nil
	if m.Strong != nil {
		m.Strong.Install(now, r)
	}
	m.Roster.install(now, was, r)
	m.checkClock(now)
	m.cfg.Installed(was, r)
	if m.cfg.Span.IsFirst() {
		m.perform(now, m.maps.agree.Install(r))
	}
	return nil
}

// createReplicas creates the replicas that a ring map requires and this member lacks. They need a full sync if the
// member replaces another, or had them before and lost them. A member that joins an empty cluster only syncs
// incrementally.
func (m *Member) createReplicas(r *ring.Map, bootstrapped bool) (made map[ring.Partition]bool, err error) {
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
	case !bootstrapped && (m.origin.WasMember || handoff.NeedsFullSync(r, m.origin.Replaces)):
		return made, m.store.CreateSyncing(list...)
	}
	return made, m.store.Create(list...)
}

// perform carries out the agreement's effects in the required order: persist, then send.
func (m *Member) perform(now int64, e ring.AgreeEffects) {
	x := &m.maps
	if e.Persist != nil {
		if !m.store.KeepAcceptor(e.Persist) {
			// No message based on the unsaved state was sent. Restart the agreement from the state on disk, as after a
			// crash.
			x.agree = ring.NewAgreement(m.cfg.Self, x.ring, x.acceptor, m.cfg.Random())
			return
		}
		x.acceptor = *e.Persist
	}
	for _, s := range e.Sends {
		m.Send(s.To, wire.Message{Kind: wire.MsgAgree, Blob: s.Msg.Append(nil)})
	}
	if e.Decided != nil {
		m.Adopt(now, e.Decided)
	}
}

// Propose starts the agreement on the next ring map.
func (m *Member) Propose(now int64, next *ring.Map) error {
	return m.propose(now, next, m.maps.agree.Propose)
}

// ProposeUrgent is Propose for a change that somebody waits for, which goes ahead of moves.
func (m *Member) ProposeUrgent(now int64, next *ring.Map) error {
	return m.propose(now, next, m.maps.agree.ProposeUrgent)
}

// ProposePassed proposes a map from Config.PassProposal, if that is possible now. Otherwise its sender repeats it.
func (m *Member) ProposePassed(now int64, next *ring.Map) {
	if r := m.maps.ring; r != nil && next.Epoch == r.Epoch+1 && !m.maps.agree.Yields(now) {
		_ = m.Propose(now, next)
	}
}

func (m *Member) propose(now int64, next *ring.Map, begin func(int64, *ring.Map) (ring.AgreeEffects, error)) error {
	if now < m.maps.quietUntil {
		return ring.ErrBusy
	}
	if !m.cfg.Span.IsFirst() {
		m.cfg.PassProposal(next)
		return nil
	}
	e, err := begin(now, next)
	if err == nil {
		m.perform(now, e)
	}
	return err
}

// Withdraw is ring.Agreement.Withdraw.
func (m *Member) Withdraw(next *ring.Map) bool { return m.maps.agree.Withdraw(next) }

// ProposalOverdue is ring.Agreement.Overdue.
func (m *Member) ProposalOverdue() bool { return m.maps.agree.Overdue() }

// Proposing reports whether this member has a proposal in progress.
func (m *Member) Proposing() bool { return m.maps.agree.Proposing() }

// SendMap queues this member's ring map for a peer, ahead of all other messages. See Admit.
func (m *Member) SendMap(peer ring.NodeID) {
	if m.maps.ring != nil {
		m.out.ahead = append(m.out.ahead, wire.Out{To: peer,
			Msg: wire.Message{Kind: wire.MsgMap, Blob: m.maps.encoded}})
	}
}

// Admit adopts the ring maps in a frame, and reports whether its other messages may be processed. A node that holds a
// replica position under a newer map must not be heard by nodes with an older map, in which another member holds it, so
// a map always precedes the messages that depend on it. If a frame's epoch is still ahead, this member failed to store
// the map, and requests it again.
func (m *Member) Admit(now int64, from ring.NodeID, epoch uint64, items []wire.Message) bool {
	x := &m.maps
	for i := range items {
		if blob := items[i].Blob; items[i].Kind == wire.MsgMap && len(blob) > 0 && x.ring != nil &&
			!bytes.Equal(blob, x.encoded) {
			r, err := ring.DecodeMap(blob)
			if err == nil && r.Cluster != x.ring.Cluster {
				err = errors.New("it belongs to another cluster")
			}
			if err != nil {
				m.cfg.Malformed(from, err)
				continue
			}
			m.Adopt(now, r)
		}
	}
	if x.ring == nil || epoch <= x.ring.Epoch {
		return x.ring == nil || x.ring.Knows(from)
	}
	if now-x.asked[from] > mapRequestEvery {
		x.asked[from] = now
		m.Send(from, wire.Message{Kind: wire.MsgMap})
	}
	return false
}
