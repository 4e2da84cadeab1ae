package node

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/conflict"
	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/stats"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

const (
	conflictsPerWrite    = 64   // that are logged and announced; a merge of two collections can have millions
	maxUnannounced       = 8192 // conflicts; further ones of the same tick are only logged and counted
	conflictLogSaveDelay = 2 * time.Second

	// Announcements are held for at most this long, which covers a few attempts to reconnect, and up to this number.
	maxHoldTime = 5 * time.Second
	maxHeld     = maxUnannounced / 2
)

// conflictWatch notices new conflicts where rows are stored, whether a write, a sync, a hint or a read has brought
// them. Every owner logs them, because an owner can miss a delete conflict if it collects the tombstone first. The
// leading owner also counts and announces them.
type conflictWatch struct {
	env
	member *member.Member
	meta   metaStore

	// found is called under the executor's lock with the stored key of each new conflict. It must not block or keep
	// the key.
	found func(p ring.Partition, key []byte, leads bool)

	// The executor's lock guards these.
	detected    int64
	unannounced []pubsub.Message
	holdUntil   int64 // when the oldest of them has waited long enough

	mu      sync.Mutex
	log     conflict.Log
	changed chan struct{} // the log is not saved
}

func newConflictWatch(e env, m *member.Member, s *store) *conflictWatch {
	w := &conflictWatch{env: e, member: m, meta: s, changed: make(chan struct{}, 1)}
	var saved []conflict.Entry
	if err := readJSON(s, metaConflictLog, &saved); err != nil {
		e.log.Warn("the conflict log is corrupt, and starts empty", "err", err)
	}
	for _, entry := range saved {
		w.log.Add(entry)
	}
	s.OnConflict(w.onWrite)
	return w
}

// leads reports whether this node reports a partition's conflicts. It does not follow the election, which has no
// winner or two just when a network partition heals.
func (w *conflictWatch) leads(p ring.Partition) bool {
	preferred, _ := w.member.Coord.View.Preferred(p)
	return preferred == w.self.ID
}

func (w *conflictWatch) onWrite(p ring.Partition, stored []byte, before, after causal.Row) {
	if m := w.member.Map(); m != nil && int(p) >= m.Q { // a strong database has no conflicts to resolve
		return
	}
	var list []conflict.Conflict
	now := w.clock.wall()
	// The next read of an unreadable page reports it.
	if causal.Try(func() { list = types.NewConflicts(before, after, now, conflictsPerWrite) }) != nil || list == nil {
		return
	}
	db, key := ring.DatabaseOf(stored)
	w.edit(func(log *conflict.Log) {
		for _, c := range list {
			log.Add(conflict.Entry{At: now, Node: w.self.Name, DB: db, Key: key, Conflict: c})
		}
	})
	leads := w.member.Map() != nil && w.leads(p)
	w.found(p, stored, leads)
	if !leads {
		return
	}
	w.detected += int64(len(list))
	if len(w.unannounced) == 0 {
		w.holdUntil = w.clock.now() + maxHoldTime.Milliseconds()
	}
	channel := []byte(resp.ConflictChannel + strconv.Itoa(db) + "__:" + string(key))
	for _, c := range list[:min(len(list), maxUnannounced-len(w.unannounced))] {
		w.unannounced = append(w.unannounced, pubsub.Message{Channel: channel, Body: []byte(c.Kind.String())})
	}
}

// announce publishes the new conflicts. Most are found just as a network partition heals, when some members have yet to
// reconnect and send their subscriptions, so it holds them for these members. The lock is held.
func (w *conflictWatch) announce(topics *pubsub.Relay, publish func(pubsub.Message)) {
	if len(w.unannounced) == 0 {
		return
	}
	awaited := func(x ring.Member) bool { return x.State != ring.Lost && !topics.HasSubscriptionsOf(x.ID) }
	if len(w.unannounced) < maxHeld && w.clock.now() < w.holdUntil &&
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
	for _, p := range mergingPartitions(w.member.Map(), s.Partitions()) {
		if w.leads(p) {
			for _, db := range w.member.Map().DatabasesIn(p).List() {
				st.ConflictKeys[db] += s.CountConflicts(p, db)
			}
		}
	}
}

func (w *conflictWatch) edit(change func(*conflict.Log)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.log)
	wake(w.changed)
}

func (w *conflictWatch) last(n int) []conflict.Entry {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.log.Last(n)
}

// saveLog writes the log to the data directory shortly after each change, until the node stops.
func (w *conflictWatch) saveLog() {
	for {
		select {
		case <-w.changed:
			w.tasks.sleep(conflictLogSaveDelay)
		case <-w.tasks.ctx.Done():
			if len(w.changed) == 0 {
				return
			}
			<-w.changed
		}
		if err := writeJSON(w.meta, metaConflictLog, new(w.last(conflict.MaxEntries))); err != nil {
			w.env.log.Warn("the conflict log cannot be saved", "err", err)
		}
	}
}

// conflictLogRequest asks a member for the end of its conflict log. Its JSON is a wire format.
type conflictLogRequest struct {
	Last  int  `json:"Last,omitempty"`
	Clear bool `json:"Clear,omitempty"`
}

func (w *conflictWatch) answer(q conflictLogRequest) []conflict.Entry {
	if q.Clear {
		w.edit(func(log *conflict.Log) { *log = conflict.Log{} })
	}
	return w.last(max(q.Last, 0))
}

// conflictSearch implements resp.Conflicts.
type conflictSearch struct {
	keys  *backend
	peers *cluster
}

func (s conflictSearch) List(db int, from, to ring.Cursor, count int) (resp.Page, wire.Result) {
	if db > 0 {
		return s.keys.list(from, to, count, wire.FlagConflicts|wire.FlagOfDatabase)
	}
	return s.keys.list(from, to, count, wire.FlagConflicts)
}

func (s conflictSearch) Log(n int) []conflict.Entry {
	entries, _ := s.askAll(conflictLogRequest{Last: n})
	return conflict.Merge(entries)
}

func (s conflictSearch) ClearLog() (missed int) {
	_, missed = s.askAll(conflictLogRequest{Clear: true})
	return missed
}

// askAll returns the entries with which the members answer, and how many members have not answered.
func (s conflictSearch) askAll(q conflictLogRequest) (entries []conflict.Entry, missed int) {
	entries = s.keys.exec.relay.conflicts.answer(q)
	answered := map[ring.NodeID]bool{s.keys.self.ID: true}
	for _, r := range s.peers.sendTo(s.peers.Reachable(), s.keys.opts.Timeout, request{ConflictLog: &q}) {
		entries, answered[r.Node] = append(entries, r.ConflictLog...), true
	}
	for _, x := range s.keys.Ring().Members {
		if !answered[x.ID] && x.State != ring.Lost {
			missed++
		}
	}
	return entries, missed
}
