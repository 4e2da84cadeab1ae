package strongsim

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// mergingStore is the member.Store of a disk. It shares the disk's log with the strong databases, so one fsync or one
// power failure concerns both modes. It never changes a row or a log in place, which makes copies cheap.
type mergingStore struct {
	disk          *disk
	replicas      map[ring.Partition]*replica
	hints         map[string]hint // by key
	tailMayBeLost bool
	lastRecord    int // of the disk's log that it has written
}

type replica struct {
	causal.Replica
	rows    map[string]causal.Row
	log     []wire.LogEntry // by dot
	earlier []earlierClock  // oldest first
}

// earlierClock is a replica's clock before a record of the disk's log.
type earlierClock struct {
	record int
	clock  *causal.Clock
}

type hint struct {
	ref wire.Ref
	row causal.Row
}

func newMergingStore(d *disk) *mergingStore {
	return &mergingStore{disk: d, replicas: map[ring.Partition]*replica{}, hints: map[string]hint{}}
}

// cloneTo returns a copy with all writes, for another disk.
func (s *mergingStore) cloneTo(d *disk) *mergingStore {
	c := newMergingStore(d)
	for p, r := range s.replicas {
		c.replicas[p] = r.clone()
		c.replicas[p].earlier = nil
	}
	maps.Copy(c.hints, s.hints)
	return c
}

func (r *replica) clone() *replica {
	c := *r
	c.Clock, c.Flushed, c.rows = r.Clock.Clone(), r.Flushed.Clone(), maps.Clone(r.rows)
	return &c
}

func (s *mergingStore) unsynced() bool { return s.lastRecord > s.disk.synced }

func (s *mergingStore) log(undo func()) {
	s.disk.log(undo)
	s.lastRecord = s.disk.written()
}

// change returns a replica for changes that a power failure may undo.
func (s *mergingStore) change(p ring.Partition) *replica {
	r := s.replicas[p]
	was := r.clone()
	s.log(func() { *r = *was })
	r.earlier = append(r.earlier, earlierClock{s.lastRecord, &was.Clock})
	return r
}

// changeDurably returns a replica, which it creates if necessary, for changes that are durable at once.
func (s *mergingStore) changeDurably(p ring.Partition) *replica {
	s.disk.sync(s.disk.written())
	if s.replicas[p] == nil {
		s.replicas[p] = &replica{Replica: causal.Replica{ActorID: s.disk.newActor()}, rows: map[string]causal.Row{}}
	}
	return s.replicas[p]
}

func (s *mergingStore) renew(p ring.Partition) *replica {
	r := s.changeDurably(p)
	r.ActorID, r.Seq = s.disk.newActor(), 0
	return r
}

// renewAll gives each replica a new actor ID, as a start does.
func (s *mergingStore) renewAll() {
	s.lastRecord = 0
	for _, p := range slices.Sorted(maps.Keys(s.replicas)) {
		s.renew(p)
	}
}

// wipe empties a replica that has corrupt files.
func (s *mergingStore) wipe(p ring.Partition) {
	learner := min(s.replicas[p].Learner, causal.LearnerPartial)
	delete(s.replicas, p)
	r := s.changeDurably(p)
	r.Syncing, r.Learner = true, learner
}

func (r *replica) mark(ref wire.Ref, dots []causal.Dot) {
	for _, dot := range dots {
		r.Clock.Add(dot)
		i, found := slices.BinarySearchFunc(r.log, dot, func(e wire.LogEntry, d causal.Dot) int {
			return e.Dot.Compare(d)
		})
		if !found {
			entry := wire.LogEntry{Dot: dot, Slot: ref.Slot, Key: bytes.Clone(ref.Key)}
			r.log = slices.Insert(slices.Clip(r.log), i, entry)
		}
	}
}

func (r *replica) trim(to causal.Vector) {
	r.log = slices.DeleteFunc(slices.Clone(r.log), func(e wire.LogEntry) bool { return to.Covers(e.Dot) })
	r.Watermark = slices.Clone(r.Watermark.Join(to))
}

// compareKeys orders keys by ring.Cursor, and then by name.
func compareKeys(a, b string) int {
	return cmp.Or(cmp.Compare(cursorOf(a), cursorOf(b)), cmp.Compare(a, b))
}

func (r *replica) keys() []string { return slices.SortedFunc(maps.Keys(r.rows), compareKeys) }

// The rest is member.Store.

func (s *mergingStore) TailMayBeLost() bool { return s.tailMayBeLost }
func (s *mergingStore) Full() bool          { return s.disk.full }
func (s *mergingStore) Together(f func())   { s.disk.Together(f) }
func (s *mergingStore) Touch([]wire.Ref)    {}

func (s *mergingStore) KeepMap(m *ring.Map) bool {
	if s.disk.full {
		return false
	}
	s.disk.onMap()
	s.disk.ring = m
	return true
}

func (s *mergingStore) EndDurably() error {
	s.disk.sync(s.disk.written())
	return nil
}

func (s *mergingStore) Replica(p ring.Partition) *causal.Replica {
	if r := s.replicas[p]; r != nil {
		return &r.Replica
	}
	return nil
}

func (s *mergingStore) Durable(p ring.Partition) *causal.Clock {
	r := s.replicas[p]
	if r == nil {
		return nil
	}
	for ; len(r.earlier) > 0; r.earlier = r.earlier[1:] {
		if r.earlier[0].record > s.disk.synced {
			return r.earlier[0].clock
		}
	}
	return &r.Clock
}

func (s *mergingStore) Create(ps ...ring.Partition) error {
	if s.disk.full {
		return errDiskFull
	}
	for _, p := range ps {
		s.renew(p)
	}
	return nil
}

func (s *mergingStore) CreateSyncing(ps ...ring.Partition) error {
	for _, p := range ps {
		if err := s.FullSync(p, true); err != nil {
			return err
		}
	}
	return nil
}

func (s *mergingStore) Renew(p ring.Partition) error { return s.Create(p) }

func (s *mergingStore) FullSync(p ring.Partition, on bool) error {
	if s.disk.full {
		return errDiskFull
	}
	r := s.renew(p)
	r.Syncing, r.Learner, s.tailMayBeLost = on, causal.NoLearner, true
	return nil
}

func (s *mergingStore) SetLearner(learner causal.Learner, ps ...ring.Partition) error {
	if s.disk.full {
		return errDiskFull
	}
	for _, p := range ps {
		r := s.changeDurably(p)
		r.Learner, r.Syncing = learner, learner != causal.NoLearner
		if learner == causal.NoLearner {
			s.renew(p)
		}
	}
	return nil
}

func (s *mergingStore) Drop(ps ...ring.Partition) (done bool, err error) {
	for _, p := range ps {
		delete(s.replicas, p)
	}
	return true, s.EndDurably()
}

func (s *mergingStore) Row(ref wire.Ref) (causal.Row, error) {
	r := s.replicas[ref.Partition]
	return r.View(s.disk.lendRow(r.rows[string(ref.Key)])), nil
}

func (s *mergingStore) Look(ref wire.Ref) (causal.Row, error) { return s.Row(ref) }

func (s *mergingStore) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	r := s.change(ref.Partition)
	r.rows[string(ref.Key)] = withOwnMemory(row.Flat())
	r.mark(ref, dots)
}

func (s *mergingStore) Mark(ref wire.Ref, dots []causal.Dot) { s.change(ref.Partition).mark(ref, dots) }

func (s *mergingStore) AdoptClock(p ring.Partition, c *causal.Clock) { s.Adopt(p, c, nil, nil) }

func (s *mergingStore) Adopt(p ring.Partition, clock, flushed *causal.Clock, watermark causal.Vector) {
	r := s.change(p)
	r.Clock.Union(new(clock.Clone()))
	if flushed != nil {
		r.Flushed.Union(new(flushed.Clone()))
	}
	r.trim(watermark)
}

func (s *mergingStore) Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	for _, e := range s.replicas[p].log {
		if !lacks.Contains(e.Dot) && !fn(e) {
			break
		}
	}
	return nil
}

func (s *mergingStore) Logged(p ring.Partition) int {
	if r := s.replicas[p]; r != nil {
		return len(r.log)
	}
	return 0
}

func (s *mergingStore) Trim(p ring.Partition, to causal.Vector) { s.change(p).trim(to) }

func (s *mergingStore) Collect(ref wire.Ref, left causal.Row, over causal.Vector) {
	r := s.change(ref.Partition)
	r.rows[string(ref.Key)] = withOwnMemory(left.Flat())
	if left.Empty() {
		delete(r.rows, string(ref.Key))
	}
	r.trim(over)
}

// Dead passes every row with garbage in each call, so no row waits and none needs a recheck.
func (s *mergingStore) Dead(p ring.Partition, expired int64, _ causal.Frontier, _ int, fn antientropy.DeadRow) bool {
	r := s.replicas[p]
	for _, key := range r.keys() {
		if row := r.View(r.rows[key]); row.GarbageAt() <= expired {
			fn(ring.SlotOf([]byte(key)), []byte(key), row.Outline())
		}
	}
	return false
}

func (s *mergingStore) Waiting(ring.Partition) int { return 0 }
func (s *mergingStore) Recheck(ring.Partition)     {}
func (s *mergingStore) DeadOrExpiring() uint64     { return 0 }

func (s *mergingStore) Range(p ring.Partition, first bool, after wire.Ref, limit, _ int,
	fn func(ring.Slot, []byte, causal.Row, error)) (done bool, err error) {
	w := &walk{s.replicas[p], s.replicas[p].keys()}
	if !first {
		w.keys = slices.DeleteFunc(w.keys, func(key string) bool { return compareKeys(key, string(after.Key)) <= 0 })
	}
	return w.Next(limit, fn), nil
}

func (s *mergingStore) Walk(p ring.Partition, _ bool) antientropy.Walk {
	return &walk{s.replicas[p], s.replicas[p].keys()}
}

type walk struct {
	replica *replica
	keys    []string // that are left
}

func (w *walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) (done bool) {
	n := min(limit, len(w.keys))
	for _, key := range w.keys[:n] {
		if row, ok := w.replica.rows[key]; ok {
			fn(ring.SlotOf([]byte(key)), []byte(key), w.replica.View(row), nil)
		}
	}
	w.keys = w.keys[n:]
	return len(w.keys) == 0
}

func (s *mergingStore) Hint(ref wire.Ref) (causal.Row, error) {
	return s.disk.lendRow(s.hints[string(ref.Key)].row), nil
}

func (s *mergingStore) PutHint(ref wire.Ref, row causal.Row) {
	was := maps.Clone(s.hints)
	s.log(func() { s.hints = was })
	ref.Key = bytes.Clone(ref.Key)
	s.hints[string(ref.Key)] = hint{ref, withOwnMemory(row.Flat())}
	if row.Empty() {
		delete(s.hints, string(ref.Key))
	}
}

func compareRefs(a, b wire.Ref) int {
	return cmp.Or(cmp.Compare(a.Slot, b.Slot), bytes.Compare(a.Key, b.Key))
}

func (s *mergingStore) Hints(p ring.Partition, first bool, after wire.Ref, limit int,
	fn func(ring.Slot, []byte, causal.Row)) (done bool) {
	list := slices.SortedFunc(maps.Values(s.hints), func(a, b hint) int { return compareRefs(a.ref, b.ref) })
	list = slices.DeleteFunc(list, func(h hint) bool {
		return h.ref.Partition != p || !first && compareRefs(h.ref, after) <= 0
	})
	for _, h := range list[:min(limit, len(list))] {
		fn(h.ref.Slot, h.ref.Key, h.row)
	}
	return len(list) <= limit
}

func (s *mergingStore) HintStats() (count int, size int64) {
	for key, h := range s.hints {
		size += int64(len(key) + h.row.Size())
	}
	return len(s.hints), size
}

func (s *mergingStore) HintCount(p ring.Partition) (count int) {
	for _, h := range s.hints {
		if h.ref.Partition == p {
			count++
		}
	}
	return count
}

func (s *mergingStore) HintParts() (list []ring.Partition) {
	for _, h := range s.hints {
		list = append(list, h.ref.Partition)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func (s *mergingStore) KeepAcceptor(*ring.AcceptorState) bool {
	panic("the simulator decides ring maps")
}

func (s *mergingStore) Flush(ring.Partition, causal.Dot, *causal.Clock) { panic(onlyHashes) }
func (s *mergingStore) Count(ring.Partition, int64) int64               { panic(onlyHashes) }
func (s *mergingStore) CountSlot(ring.Slot, int64) int64                { panic(onlyHashes) }

func (s *mergingStore) CountDatabase(ring.Partition, int, int64) (keys, expires, left int64) {
	panic(onlyHashes)
}

const onlyHashes = "an operation on a whole database has reached the merging partitions"
