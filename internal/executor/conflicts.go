package executor

import (
	"slices"
	"strconv"
	"time"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/conflict"
	"shoal/internal/conflict/policy"
	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/stats"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	conflictsPerWrite = 64   // that are logged and announced; a merge of two collections can have millions
	maxUnannounced    = 8192 // conflicts; further ones of the same tick are only logged and counted

	// Announcements are held for at most this long, which covers a few attempts to reconnect, and up to this number.
	maxHoldTime = 5 * time.Second
	maxHeld     = maxUnannounced / 2
)

// conflictWatch notices new conflicts where rows are stored, whether a write, a sync, a hint or a read has brought
// them. Every owner logs them, because an owner can miss a delete conflict if it collects the tombstone first. The
// leading owner also counts and announces them.
type conflictWatch struct {
	env
	member   *member.Member
	observer Observer

	// The executor's lock guards these.
	detected    int64
	unannounced []pubsub.Message
	holdUntil   int64 // when the oldest of them has waited long enough
}

func newConflictWatch(e env, m *member.Member, s *store, observer Observer) *conflictWatch {
	w := &conflictWatch{env: e, member: m, observer: observer}
	s.OnConflict(w.onWrite)
	return w
}

// leads reports whether this node reports a partition's conflicts. It does not follow the election, which has no
// winner or two just when a network partition heals. Of the connected sites, only one has such a node.
func (w *conflictWatch) leads(p ring.Partition) bool {
	preferred, _ := w.member.Coord.View.Preferred(p)
	return preferred == w.self.ID && firstSiteOf(w.member, w.self.ID, p)
}

func (w *conflictWatch) onWrite(p ring.Partition, stored []byte, before, after causal.Row) {
	if m := w.member.Map(); m != nil && int(p) >= m.Q { // a strong database has no conflicts to resolve
		return
	}
	var list []conflict.Conflict
	now := w.clock.Wall()
	// The next read of an unreadable page reports it.
	if causal.Try(func() { list = types.NewConflicts(before, after, now, conflictsPerWrite) }) != nil || list == nil {
		return
	}
	leads := w.member.Map() != nil && w.leads(p)
	w.observer.Conflicts(p, stored, list, now, leads)
	if !leads {
		return
	}
	w.detected += int64(len(list))
	if len(w.unannounced) == 0 {
		w.holdUntil = w.clock.Now() + maxHoldTime.Milliseconds()
	}
	db, key := ring.DatabaseOf(stored)
	channel := []byte(conflict.Channel + strconv.Itoa(db) + "__:" + string(key))
	for _, c := range list[:min(len(list), maxUnannounced-len(w.unannounced))] {
		w.unannounced = append(w.unannounced, pubsub.Message{Channel: channel, Body: []byte(c.Kind.String())})
	}
}

// announce publishes the new conflicts. Most are found just as a network partition heals, when some members have yet to
// reconnect and send their subscriptions, so it holds them for these members. The lock is held.
func (w *conflictWatch) announce(topics *Topics, publish func(pubsub.Message)) {
	if len(w.unannounced) == 0 {
		return
	}
	awaited := func(x ring.Member) bool { return x.State != ring.Lost && !topics.hasSubscriptionsOf(x.ID) }
	if len(w.unannounced) < maxHeld && w.clock.Now() < w.holdUntil &&
		slices.ContainsFunc(w.member.Map().Members, awaited) {
		return
	}
	for _, m := range w.unannounced {
		publish(m)
	}
	w.unannounced = nil
}

// fillStatus counts the conflicts that this node reports. The lock is held.
func (w *conflictWatch) fillStatus(st *stats.Status, s *engine.Store) {
	st.ConflictsDetected = w.detected
	for _, p := range w.member.MergingPartitions(s.Partitions()) {
		if w.leads(p) {
			for _, db := range w.member.Map().DatabasesIn(p).List() {
				st.ConflictKeys[db] += s.CountConflicts(p, db)
			}
		}
	}
}

// PolicyRoles returns this node's role in resolving the conflicts of each partition. The node must have a ring map.
func (s *Set) PolicyRoles() []policy.Role {
	roles := make([]policy.Role, s.layout.Load().partitions)
	for _, x := range s.all {
		x.fillPolicyRoles(roles)
	}
	return roles
}

func (x *Executor) fillPolicyRoles(roles []policy.Role) {
	x.locked(func() {
		syncer := x.member.Syncer
		for p, end := x.span.Partitions(len(roles)); p < end; p++ {
			switch {
			case x.service.closed || !x.relay.conflicts.leads(p):
			case syncer.InSync(p) && syncer.Current(p) && syncer.PeerClocks().AllConnected(p):
				roles[p] = policy.LeadsAll
			case syncer.InSync(p):
				roles[p] = policy.Leads
			default:
				roles[p] = policy.LeadsWhileSyncing
			}
		}
	})
}
