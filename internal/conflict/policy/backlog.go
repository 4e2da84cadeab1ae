package policy

import "shoal/ring"

// Limits of a Backlog. Times are in ms.
const (
	maxQueuedKeys  = 4096
	maxQueuedBytes = 4 << 20

	firstRetryPause = 500
	maxRetryPause   = 60_000

	// After a page, sweeps pause for pageRest times as long as it took, and at least for minPagePause.
	pageRest     = 3
	minPagePause = 5
)

// Role is what a node is to a partition. Conflicts may exist unreported until the role rises: another owner got the
// reports, or the rows came in a full sync.
type Role uint8

// The roles, in rising order.
const (
	Follows Role = iota
	LeadsWhileSyncing
	Leads
	LeadsAll // it is also connected to all other owners, and has synced from them: see Resolution.Complete
)

// Position is how far the sweep of a partition has come. It lists one database after another.
type Position struct {
	DB   int
	From ring.Cursor // 0: the first key of the database in the partition
}

// Page is the next part of a sweep.
type Page struct {
	Partition ring.Partition
	Position
}

// Range returns the cursors between which the rest of the page's database lies.
func (p Page) Range(m *ring.Map) (from, to ring.Cursor) {
	first, last := m.SlotRange(p.Partition)
	if p.DB > 0 {
		first = ring.SlotOfDatabase(p.DB)
		last = first
	}
	return max(p.From, ring.CursorAt(first)), ring.CursorAt(last + 1)
}

// After returns where the sweep continues if the page has ended at a cursor. It is zero at the end of the partition.
func (p Page) After(m *ring.Map, next ring.Cursor) Position {
	if _, to := p.Range(m); next < to {
		return Position{p.DB, next}
	}
	for _, db := range m.DatabasesIn(p.Partition).List() {
		if db > p.DB {
			return Position{DB: db}
		}
	}
	return Position{}
}

// sweep is the state of one partition's search for conflicts that are not in the queue.
type sweep struct {
	role      Role
	wanted    bool // a sweep must begin, after the running one if there is one
	running   bool
	next      Position
	notBefore int64 // when the wanted sweep may begin
	pause     int64 // before the last retry
}

// Backlog is the work of one node: a bounded queue of keys in conflict, and the sweeps that find the keys which the
// queue has missed. A partition is swept once for each cause, so conflicts that no policy resolves cost nothing later.
// The zero value is empty. It is not safe for concurrent use.
type Backlog struct {
	queue  []string
	queued map[string]bool
	bytes  int

	sweeps   []sweep // by partition; empty until SetRoles
	current  int     // the partition of the last page
	nextPage int64   // when sweeps may continue
}

// Add queues the stored name of a key. If the queue is full, a sweep of its partition finds the key later.
func (b *Backlog) Add(key []byte, p ring.Partition) {
	switch {
	case b.queued[string(key)]:
	case len(b.queue) >= maxQueuedKeys || b.bytes >= maxQueuedBytes:
		b.Missed(p)
	default:
		if b.queued == nil {
			b.queued = map[string]bool{}
		}
		name := string(key)
		b.queue, b.queued[name], b.bytes = append(b.queue, name), true, b.bytes+len(name)
	}
}

// Missed notes a conflict that is not in the queue. The partition is swept if this node leads it.
func (b *Backlog) Missed(p ring.Partition) {
	if int(p) < len(b.sweeps) { // otherwise SetRoles will ask for the sweep
		b.sweeps[p].wanted = true
	}
}

// Take removes and returns the oldest keys, at most n.
func (b *Backlog) Take(n int) (keys [][]byte) {
	taken := b.queue[:min(n, len(b.queue))]
	for _, name := range taken {
		keys, b.bytes = append(keys, []byte(name)), b.bytes-len(name)
		delete(b.queued, name)
	}
	clear(taken)
	b.queue = b.queue[len(taken):]
	return keys
}

// SetRoles takes this node's role for each partition, and asks for a sweep where it has risen.
func (b *Backlog) SetRoles(roles []Role) {
	if len(b.sweeps) != len(roles) {
		b.sweeps = make([]sweep, len(roles))
	}
	for p, role := range roles {
		s := &b.sweeps[p]
		if role == Follows || role > s.role {
			*s = sweep{wanted: role != Follows}
		}
		s.role = role
	}
}

// SweepAll starts the sweeps of all partitions again, because the policies or their functions have changed.
func (b *Backlog) SweepAll() {
	for p := range b.sweeps {
		b.sweeps[p] = sweep{role: b.sweeps[p].role, wanted: true}
	}
}

// Retry asks for a sweep of a partition in which an operation has failed. The pause before it doubles while the
// failures continue.
func (b *Backlog) Retry(now int64, p ring.Partition) {
	if int(p) >= len(b.sweeps) || b.sweeps[p].wanted {
		return
	}
	s := &b.sweeps[p]
	if now-s.notBefore > maxRetryPause {
		s.pause = 0
	}
	s.pause = min(max(2*s.pause, firstRetryPause), maxRetryPause)
	s.wanted, s.notBefore = true, now+s.pause
}

// NextPage returns the page to list now, whose outcome the caller passes to Listed or ListFailed. If there is none, at
// is when there will be one, or 0 if no sweep is wanted.
func (b *Backlog) NextPage(now int64) (page Page, at int64, ok bool) {
	for i := range b.sweeps {
		p := (b.current + i) % len(b.sweeps)
		s, due := &b.sweeps[p], b.nextPage
		if s.role == Follows || !s.wanted && !s.running {
			continue
		}
		if !s.running {
			due = max(due, s.notBefore)
		}
		if due <= now {
			if !s.running {
				s.wanted, s.running, s.next = false, true, Position{}
			}
			b.current = p
			return Page{ring.Partition(p), s.next}, 0, true
		}
		if at == 0 || due < at {
			at = due
		}
	}
	return Page{}, at, false
}

// Listed ends the page that NextPage returned at the time began. next is the result of Page.After.
func (b *Backlog) Listed(began, now int64, next Position) {
	s := &b.sweeps[b.current]
	if s.next, s.running = next, next != (Position{}); !s.running {
		b.current = (b.current + 1) % len(b.sweeps)
	}
	b.nextPage = now + max(minPagePause, pageRest*(now-began))
}

// ListFailed ends the page that NextPage returned. Its sweep begins again later.
func (b *Backlog) ListFailed(now int64) {
	b.Retry(now, ring.Partition(b.current))
	b.Listed(now, now, Position{})
}
