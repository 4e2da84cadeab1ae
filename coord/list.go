package coord

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// ListStore holds this node's partition replicas.
type ListStore interface {
	Replica(p ring.Partition) *causal.Replica
	// List calls fn, in order and starting at from, for the keys of a partition that have a value at now (Unix ms). It
	// examines about limit rows or maxBytes, and never splits the rows at one cursor. next is where to continue, and
	// done means that no rows are left. If next is from and done is false, the store is not ready: ask again in a later
	// Tick. An unreadable row is reported as a tombstone. An error means that keys may be missing. The key is valid
	// only during the call.
	List(
		p ring.Partition, from ring.Cursor, limit, maxBytes int, now int64,
		fn func(at ring.Cursor, key []byte, kind causal.Kind),
	) (next ring.Cursor, done bool, err error)
}

// ListConfig is a Lister's settings. Times are in ms.
type ListConfig struct {
	Self     ring.NodeID
	R        ring.Quorum // owners that must answer; unlike for reads, there is no sloppy quorum
	Timeout  int64       // until a page fails
	Hedge    int64       // one more owner is asked after this long
	MaxRows  int         // rows examined for one page
	MaxBytes int         // bytes examined for one page, roughly
	// RandomKey serves Lister.Random. It returns a live key of a database, or nil if it finds none soon. from is a
	// random cursor. If RandomKey is nil, the answer is an ordinary page.
	RandomKey func(p ring.Partition, from ring.Cursor, db int, now int64) []byte
	// Conflicts is ListStore.List for wire.FlagConflicts. If it is nil, the answer is an ordinary page.
	Conflicts func(p ring.Partition, db int, from ring.Cursor, limit, maxBytes int,
		fn func(at ring.Cursor, key []byte)) (next ring.Cursor, done bool, err error)
}

// Key is a key of a Page.
type Key struct {
	At   ring.Cursor
	Name []byte
	Kind causal.Kind // of the visible value
	Sure bool        // false: the owners differ, and only a read can tell the key's existence and kind
}

// Page is some of the keys of a partition, in order.
type Page struct {
	Token  uint64
	Index  int
	Status wire.Status // OK, ClusterDown or Loading
	Keys   []Key
	Next   ring.Cursor // where to continue; the request's own cursor if the owners are not ready
	Done   bool        // no keys are left
}

// Lister lists keys for SCAN and similar commands. R owners are asked for the same range, and the page is the union of
// their answers. So, as with reads, it misses no write that was acknowledged before the request. It keeps no state
// between pages, and is not safe for concurrent use.
type Lister struct {
	cfg     ListConfig
	store   ListStore
	inSync  func(ring.Partition) bool
	ring    *ring.Map
	drift   int64
	up      map[ring.NodeID]bool
	open    []*listing // by id
	last    uint64     // id
	readyBy int64      // see Busy
	out     []wire.Out
	pages   []Page
}

// listing is a page in progress.
type listing struct {
	id        uint64
	page      Page
	partition ring.Partition
	from      ring.Cursor
	limit     int
	flags     wire.Flags // of its MsgList
	need      int
	asked     []ring.NodeID // owners with an unanswered request
	tried     []ring.NodeID // owners that have been asked, including those in asked
	answers   []pageAnswer
	begun     int64
	hedged    bool
}

// pageAnswer is one owner's answer.
type pageAnswer struct {
	from ring.NodeID // 0: this node
	keys []Key
	next ring.Cursor
	done bool
}

// NewLister makes a Lister without a ring map. inSync reports whether the local replica counts toward a read quorum.
func NewLister(cfg ListConfig, store ListStore, inSync func(ring.Partition) bool) *Lister {
	return &Lister{cfg: cfg, store: store, inSync: inSync, up: map[ring.NodeID]bool{}}
}

// Install makes r the ring map. Pages in progress start over with its owners, under new IDs.
func (m *Lister) Install(r *ring.Map) {
	m.ring, m.last = r, max(m.last, wire.FirstID(r.Span()))
	for _, l := range m.open {
		m.last++
		l.id, l.need, l.asked, l.tried, l.answers = m.last, m.needed(l), nil, nil, nil
	}
}

// SetReadQuorum changes R for the pages that begin from now on.
func (m *Lister) SetReadQuorum(r ring.Quorum) { m.cfg.R = r }

// Drift sets how many ms the wall clock is ahead of the now that the Lister is given.
func (m *Lister) Drift(ms int64) { m.drift = ms }

// Busy reports whether Tick should be called often: a page is in progress here, or a peer is waiting for this node's
// store to become ready.
func (m *Lister) Busy(now int64) bool { return len(m.open) > 0 || now < m.readyBy }

// List starts a page: the keys of a partition from a cursor on, out of about limit rows. The Page carries the token and
// the index.
func (m *Lister) List(now int64, token uint64, index int, p ring.Partition, from ring.Cursor, limit int) {
	m.ListWith(now, token, index, p, from, limit, 0)
}

// ListWith is List with flags for the owners, which may be wire.FlagExpired or wire.FlagConflicts.
func (m *Lister) ListWith(
	now int64, token uint64, index int, p ring.Partition, from ring.Cursor, limit int, flags wire.Flags,
) {
	m.start(now, &listing{page: Page{Token: token, Index: index}, partition: p, from: from, limit: limit, flags: flags})
}

// Random starts a page with one random key of a database, which costs the same however many keys there are. from is a
// random cursor of the partition, in the database's slot if it has one. Only one owner is asked, so the key may have
// been deleted, and an empty page proves nothing. An owner of an earlier release answers as it would to List.
func (m *Lister) Random(now int64, token uint64, p ring.Partition, from ring.Cursor, db, limit int) {
	l := &listing{page: Page{Token: token}, partition: p, from: from, limit: limit, flags: wire.FlagRandom}
	if db > 0 {
		l.flags |= wire.FlagOfDatabase
	}
	m.start(now, l)
}

func (m *Lister) start(now int64, l *listing) {
	m.last++
	l.id, l.limit, l.begun = m.last, min(max(l.limit, 1), m.cfg.MaxRows), now
	m.open = append(m.open, l)
	if m.ring == nil {
		m.end(l, Page{Status: wire.Loading})
		return
	}
	l.need = m.needed(l)
	m.progress(now, l)
}

// needed returns how many owners must answer.
func (m *Lister) needed(l *listing) int {
	if l.flags&wire.FlagRandom != 0 {
		return 1
	}
	return quorum(m.cfg.R, m.ring.OwnersOf(l.partition))
}

// progress asks as many owners as are needed, and ends the page when they have answered.
func (m *Lister) progress(now int64, l *listing) {
	want := l.need - len(l.answers)
	if l.hedged {
		want++
	}
	for _, o := range m.inTurn(l.partition) {
		if len(l.asked) >= want || len(l.answers) >= l.need {
			break
		}
		if !slices.Contains(l.tried, o) && (o == m.cfg.Self || m.up[o]) {
			l.tried = append(l.tried, o)
			if m.ask(now, l, o) {
				want--
			}
		}
	}
	if len(l.answers) >= l.need {
		m.end(l, mergePages(l.answers))
	}
}

// inTurn is the owners, this node first.
func (m *Lister) inTurn(p ring.Partition) []ring.NodeID {
	owners := m.ring.OwnersOf(p)
	if i := slices.Index(owners, m.cfg.Self); i > 0 {
		owners = append([]ring.NodeID{m.cfg.Self}, slices.Delete(slices.Clone(owners), i, i+1)...)
	}
	return owners
}

// ask sends the request to an owner, and reports whether the answer is already there.
func (m *Lister) ask(now int64, l *listing, o ring.NodeID) bool {
	if o == m.cfg.Self {
		t, ok := m.look(now, l.partition, l.from, l.limit, l.flags)
		if ok {
			l.answers = append(l.answers, t)
		}
		return ok
	}
	l.asked = append(l.asked, o)
	m.out = append(m.out, wire.Out{To: o, Msg: wire.Message{
		Kind: wire.MsgList, Flags: l.flags, ID: l.id, Partition: l.partition, Digest: uint64(l.from),
		Compare: &wire.Compare{At: int64(l.limit)},
	}})
	return false
}

// look lists the local keys, if the local replica counts toward the quorum.
func (m *Lister) look(
	now int64, p ring.Partition, from ring.Cursor, limit int, flags wire.Flags,
) (t pageAnswer, ok bool) {
	if m.ring == nil || int(p) >= m.ring.Q || m.ring.Position(p, m.cfg.Self) < 0 {
		return t, false
	}
	if rep := m.store.Replica(p); rep == nil || rep.Syncing || !m.inSync(p) {
		return t, false
	}
	db := wire.DatabaseOfList(flags, from)
	if flags&wire.FlagRandom != 0 && m.cfg.RandomKey != nil {
		if key := m.cfg.RandomKey(p, from, db, now+m.drift); key != nil {
			t.keys = []Key{{At: ring.CursorOf(ring.SlotOf(key), key), Name: key, Kind: causal.KindTombstone}} // unsure
		}
		return pageAnswer{keys: t.keys, done: true}, true
	}
	liveAt := now + m.drift
	if flags&wire.FlagExpired != 0 {
		liveAt = types.BeforeAllDeadlines
	}
	add := func(at ring.Cursor, key []byte, kind causal.Kind) {
		t.keys = append(t.keys, Key{At: at, Name: bytes.Clone(key), Kind: kind})
	}
	var err error
	limit = min(limit, m.cfg.MaxRows)
	if flags&wire.FlagConflicts != 0 && m.cfg.Conflicts != nil {
		t.next, t.done, err = m.cfg.Conflicts(p, db, from, limit, m.cfg.MaxBytes,
			func(at ring.Cursor, key []byte) { add(at, key, causal.KindTombstone) }) // unsure
	} else {
		t.next, t.done, err = m.store.List(p, from, limit, m.cfg.MaxBytes, liveAt, add)
	}
	if t.next == from && !t.done {
		m.readyBy = now + m.cfg.Hedge
	}
	return t, err == nil
}

func (m *Lister) onList(now int64, from ring.NodeID, it *wire.Message) {
	answer := wire.Message{
		Kind: wire.MsgListed, ID: it.ID, Partition: it.Partition, Flags: wire.FlagRefused, Compare: &wire.Compare{},
	}
	if t, ok := m.look(now, it.Partition, ring.Cursor(it.Digest), int(max(it.Compare.At, 1)), it.Flags); ok {
		answer.Flags, answer.Digest = 0, uint64(t.next)
		if t.done {
			answer.Flags = wire.FlagComplete
		}
		for _, k := range t.keys {
			answer.Compare.Digests = append(answer.Compare.Digests, wire.KeyDigest{
				Slot: k.At.Slot(), Key: k.Name, Digest: uint64(k.Kind),
			})
		}
	}
	m.out = append(m.out, wire.Out{To: from, Msg: answer})
}

func (m *Lister) onListed(now int64, from ring.NodeID, it *wire.Message) {
	i, found := slices.BinarySearchFunc(m.open, it.ID, func(l *listing, id uint64) int { return cmp.Compare(l.id, id) })
	if !found {
		return
	}
	l := m.open[i]
	at := slices.Index(l.asked, from)
	if at < 0 {
		return
	}
	l.asked = slices.Delete(l.asked, at, at+1)
	if !it.Has(wire.FlagRefused) {
		t := pageAnswer{from: from, next: ring.Cursor(it.Digest), done: it.Has(wire.FlagComplete)}
		for _, k := range it.Compare.Digests {
			t.keys = append(t.keys, Key{
				At: ring.CursorOf(k.Slot, k.Key), Name: bytes.Clone(k.Key), Kind: causal.Kind(k.Digest),
			})
		}
		l.answers = append(l.answers, t)
	}
	m.progress(now, l)
}

// mergePages joins the owners' answers, up to the cursor that all of them have reached.
func mergePages(all []pageAnswer) Page {
	page := Page{Done: true}
	for _, t := range all {
		if !t.done && (page.Done || t.next < page.Next) {
			page.Done, page.Next = false, t.next
		}
	}
	var keys []Key
	for _, t := range all {
		for _, k := range t.keys {
			if page.Done || k.At < page.Next {
				keys = append(keys, k)
			}
		}
	}
	slices.SortFunc(keys, func(a, b Key) int {
		if a.At != b.At {
			return cmp.Compare(a.At, b.At)
		}
		return bytes.Compare(a.Name, b.Name)
	})
	for len(keys) > 0 {
		k, n, same := keys[0], 0, true
		for ; n < len(keys) && bytes.Equal(keys[n].Name, k.Name); n++ {
			same = same && keys[n].Kind == k.Kind
		}
		k.Sure = same && n == len(all) && k.Kind != causal.KindTombstone
		page.Keys = append(page.Keys, k)
		keys = keys[n:]
	}
	return page
}

func (m *Lister) end(l *listing, page Page) {
	page.Token, page.Index = l.page.Token, l.page.Index
	m.pages = append(m.pages, page)
	m.open = slices.DeleteFunc(m.open, func(x *listing) bool { return x == l })
}

// Up reports that a peer has connected. It is asked again, unless it has answered: an owner counts once toward R.
func (m *Lister) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	m.updateAll(now, func(l *listing) {
		if !slices.ContainsFunc(l.answers, func(t pageAnswer) bool { return t.from == peer }) {
			l.tried = slices.DeleteFunc(l.tried, func(id ring.NodeID) bool { return id == peer })
		}
	})
}

// Down reports that a peer has disconnected, so its answers will not come.
func (m *Lister) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
	m.updateAll(now, func(l *listing) {
		l.asked = slices.DeleteFunc(l.asked, func(id ring.NodeID) bool { return id == peer })
	})
}

// updateAll applies a change to every page in progress, and continues it.
func (m *Lister) updateAll(now int64, change func(l *listing)) {
	for _, l := range slices.Clone(m.open) {
		change(l)
		m.progress(now, l)
	}
}

// Step processes a peer's messages, and ignores those meant for other parts.
func (m *Lister) Step(now int64, from ring.NodeID, items []wire.Message) {
	for i := range items {
		switch it := &items[i]; it.Kind {
		case wire.MsgList:
			m.onList(now, from, it)
		case wire.MsgListed:
			m.onListed(now, from, it)
		}
	}
}

// Tick hedges late requests. If too few owners can answer, it asks them all again, because one that has just started
// may be ready soon, and gives up after half the timeout. An open request is awaited for the whole timeout.
func (m *Lister) Tick(now int64) {
	for _, l := range slices.Clone(m.open) {
		if passed := now - l.begun; passed >= m.cfg.Timeout || len(l.asked) == 0 && passed >= m.cfg.Timeout/2 {
			m.end(l, Page{Status: wire.ClusterDown})
			continue
		}
		l.hedged = l.hedged || now-l.begun >= m.cfg.Hedge
		if len(l.asked) == 0 {
			l.tried, l.answers = l.tried[:0], nil
		}
		m.progress(now, l)
	}
}

// Outs returns the messages to send, valid until Reset.
func (m *Lister) Outs() []wire.Out { return m.out }

// Pages returns the finished pages, valid until Reset.
func (m *Lister) Pages() []Page { return m.pages }

// Reset empties Outs and Pages.
func (m *Lister) Reset() {
	clear(m.out)
	clear(m.pages)
	m.out, m.pages = m.out[:0], m.pages[:0]
}
