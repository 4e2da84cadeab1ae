package sorted

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// Pebble cannot compact a table with a corrupt block, so the block would stay even after all its rows are written
// again. Repair removes it: it excises the block's names from all levels, and in the same step ingests those that can
// still be read. An older version that the block may have replaced is not readable, so it goes too. What the block may
// have held becomes a hole.

// suspects holds the files in which Pebble has reported corruption. It is safe for concurrent use.
type suspects struct {
	signal chan struct{} // holds a token when Repair should be called

	mu      sync.Mutex
	paths   map[string]bool
	taken   int // by a Repair in progress
	enabled bool
}

func (s *suspects) add(paths ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, path := range paths {
		s.paths[path] = true
	}
	if s.enabled && len(s.paths) > 0 {
		select {
		case s.signal <- struct{}{}:
		default:
		}
	}
}

// take returns the files to examine. finish must follow.
func (s *suspects) take() (paths []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.enabled {
		paths, s.taken = slices.Sorted(maps.Keys(s.paths)), len(s.paths)
		clear(s.paths)
	}
	return paths
}

// finish hands back the files that are still suspect.
func (s *suspects) finish(left []string) {
	s.add(left...)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.taken = 0
}

// EnableRepair lets Repair work. The data directory must have a format that releases without holes refuse.
func (x *Store) EnableRepair() {
	x.suspects.mu.Lock()
	x.suspects.enabled = true
	x.suspects.mu.Unlock()
	x.suspects.add()
}

// Suspect has the next Repair verify a file. It is safe for concurrent use.
func (x *Store) Suspect(path string) { x.suspects.add(path) }

// Suspected returns a channel that has a token when Repair has work.
func (x *Store) Suspected() <-chan struct{} { return x.suspects.signal }

// Repaired reports whether every corrupt block that was met has been removed. It is safe for concurrent use.
func (x *Store) Repaired() bool {
	x.suspects.mu.Lock()
	defer x.suspects.mu.Unlock()
	return len(x.suspects.paths)+x.suspects.taken == 0
}

// Repair removes the corrupt blocks of the files in which some were met. Any goroutine may call it while the store is
// open. For room and stop, see NewTables. A file that cannot be repaired stays suspect.
func (x *Store) Repair(room func(int64) error, stop <-chan struct{}) (err error) {
	x.turn <- struct{}{}
	defer func() { <-x.turn }()
	x.holes.repairing.Store(true)
	defer x.holes.repairing.Store(false)
	m := tableRepair{x: x, room: room, stop: stop, flaws: map[string][]flaw{}}
	var failed []string
	for _, path := range x.suspects.take() {
		if cause := m.removeFlaws(path); cause != nil { // it may be a flaw of one of the next files
			failed, err = append(failed, path), cause
		}
	}
	x.suspects.finish(failed)
	return err
}

// tableRepair is one call of Repair.
type tableRepair struct {
	x     *Store
	room  func(int64) error
	stop  <-chan struct{}
	flaws map[string][]flaw // of the files that were verified
}

func (m *tableRepair) removeFlaws(path string) error {
	for {
		found, err := m.removeFlaw(path)
		if !found || err != nil {
			return err
		}
	}
}

// removeFlaw removes the first flaw of a file that Pebble still reads, and reports whether there was one.
func (m *tableRepair) removeFlaw(path string) (found bool, _ error) {
	pin, err := m.x.DB.NewIter(nil) // keeps compactions from deleting the files
	if err != nil {
		return false, err
	}
	defer pin.Close()
	all, err := m.x.listTables()
	if err != nil {
		return false, err
	}
	for _, t := range all {
		if t.path != path {
			continue
		}
		flaws, err := m.flawsOf(t)
		if err != nil {
			return false, err
		}
		if len(flaws) > 0 {
			return true, m.excise(all, flaws[0].extent, path)
		}
	}
	return false, nil
}

// listTables returns Pebble's tables, ordered by their first names.
func (x *Store) listTables() (all []table, _ error) {
	levels, err := x.DB.SSTables()
	for level, tables := range levels {
		for _, t := range tables {
			bounds := Span{t.Smallest.UserKey, t.Largest.UserKey}
			if !t.Largest.IsExclusiveSentinel() {
				bounds.To = successor(bounds.To)
			}
			path := x.fs.PathJoin(x.dir, t.BackingSSTNum.String()+".sst")
			all = append(all, table{path: path, bounds: bounds, level: level, newest: t.LargestSeqNum})
		}
	}
	slices.SortFunc(all, func(a, b table) int { return bytes.Compare(a.bounds.From, b.bounds.From) })
	return all, err
}

// flawsOf returns the flaws of a table's file, as far as they are within its bounds.
func (m *tableRepair) flawsOf(t table) (within []flaw, err error) {
	flaws, known := m.flaws[t.path]
	if !known {
		if flaws, err = m.x.files.flaws(t.path); err != nil {
			return nil, err
		}
		m.flaws[t.path] = flaws
	}
	for _, f := range flaws {
		if extent := f.extent.intersect(t.bounds); !extent.Empty() {
			within = append(within, flaw{extent: extent, lost: f.lost.intersect(t.bounds)})
		}
	}
	return within, nil
}

// widen extends a span over all flaws that touch it, because an excision reads the tables at its edges. It also returns
// the names that those flaws have lost.
func (m *tableRepair) widen(all []table, span Span) (_ Span, lost Spans, _ error) {
	for again := true; again; {
		again = false
		for _, t := range all {
			if !t.bounds.touches(span) {
				continue
			}
			flaws, err := m.flawsOf(t)
			if err != nil {
				return Span{}, nil, err
			}
			for _, f := range flaws {
				if f.extent.touches(span) {
					again = again || len(Spans{f.extent}.Without(span)) > 0
					span, lost = span.extend(f.extent), lost.With(f.lost)
				}
			}
		}
	}
	return span, lost, nil
}

// excise replaces a span, in all levels, with what can be read of it.
func (m *tableRepair) excise(all []table, span Span, path string) error {
	x := m.x
	span, lost, err := m.widen(all, span)
	if err != nil {
		return err
	}
	kept := x.NewTables(m.room, m.stop)
	for _, p := range x.header.within(span) {
		kept.Set(p.Name, p.Value)
	}
	body := Span{later(span.From, headerNames.To), span.To}
	unreadable, err := m.copyReadable(all, body, kept)
	for _, s := range unreadable {
		lost = lost.With(s)
	}
	lost = lost.Within(body)
	kept.End()
	if err = cmp.Or(err, kept.err); err == nil {
		err = x.holes.open(lost) // first, so that no reader and no later run takes a lost row for an absent one
	}
	if err == nil {
		x.sharing.exclude(span)
		defer x.sharing.exclude(Span{})
		err = x.replaceSpan(span, kept.paths)
	}
	if err != nil {
		return kept.Abandon(err)
	}
	x.log.Warn("removed a corrupt part of a table", "path", path, "holes", len(lost))
	return nil
}

// replaceSpan atomically puts tables in the place of a span. No read may begin meanwhile, or it would see neither.
func (x *Store) replaceSpan(span Span, paths []string) error {
	x.sharing.replacing.Lock()
	defer x.sharing.replacing.Unlock()
	names := pebble.KeyRange{Start: span.From, End: span.To}
	_, err := x.DB.IngestAndExcise(context.Background(), paths, nil, nil, names)
	x.sharing.changes.Add(1)
	x.excisions.Add(1)
	return err
}

// copyReadable copies the rows of a span that Pebble can read, and returns the names that it knows and cannot.
func (m *tableRepair) copyReadable(all []table, span Span, to *tables) (unreadable Spans, _ error) {
	probe := probe{x: m.x, span: span}
	defer probe.close()
	lastFailed := false
	for name, err := range m.knownNames(all, span) {
		if err != nil {
			return nil, err
		}
		value, err := probe.read(name)
		switch {
		case IsCorrupt(err) && lastFailed:
			unreadable[len(unreadable)-1].To = successor(name)
		case IsCorrupt(err):
			unreadable = append(unreadable, spanOf(name))
		case err != nil:
			return nil, err
		case value != nil:
			to.Set(name, value)
		}
		lastFailed = err != nil
		select {
		case <-m.stop:
			return nil, errStopping
		default:
		}
		if to.err != nil {
			return nil, to.err
		}
	}
	return unreadable, nil
}

// nameCursor is the position of knownNames in one table.
type nameCursor struct {
	name []byte // nil: the table has no more
	next func() ([]byte, error, bool)
	stop func()
}

func (c *nameCursor) advance() (err error) {
	c.name, err, _ = c.next()
	return err
}

// knownNames yields, in order and once each, the names of a span that occur in an intact block of any table. It opens a
// table only when it reaches it.
func (m *tableRepair) knownNames(all []table, span Span) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		waiting := all
		open := []*nameCursor{m.besideFlaws(span)}
		defer func() {
			for _, c := range open {
				c.stop()
			}
		}()
		var last []byte
		for {
			open = slices.DeleteFunc(open, func(c *nameCursor) bool { return c.name == nil })
			var least *nameCursor
			if len(open) > 0 {
				least = slices.MinFunc(open, func(a, b *nameCursor) int { return bytes.Compare(a.name, b.name) })
			}
			switch {
			case len(waiting) > 0 && (least == nil || bytes.Compare(waiting[0].bounds.From, least.name) <= 0):
				least = m.cursorIn(waiting[0], all, span)
				open, waiting = append(open, least), waiting[1:]
			case least == nil:
				return
			case !bytes.Equal(least.name, last):
				last = append(last[:0], least.name...)
				if !yield(last, nil) {
					return
				}
			}
			if err := least.advance(); err != nil {
				yield(nil, err)
				return
			}
		}
	}
}

// besideFlaws returns a cursor at the first of the names that intact blocks may have within the extents of flaws.
func (m *tableRepair) besideFlaws(span Span) *nameCursor {
	var names [][]byte
	for _, flaws := range m.flaws {
		for _, f := range flaws {
			names = append(names, f.intact...)
		}
	}
	names = slices.DeleteFunc(names, func(name []byte) bool { return !span.Has(name) })
	slices.SortFunc(names, bytes.Compare)
	c := &nameCursor{stop: func() {}, next: func() (name []byte, _ error, ok bool) {
		if ok = len(names) > 0; ok {
			name, names = names[0], names[1:]
		}
		return name, nil, ok
	}}
	_ = c.advance() // it cannot fail
	return c
}

// cursorIn returns a cursor before the first name of a table in a span, which widen has returned. It omits the
// names below a table that cannot be opened: they are lost, and a read that fails is a thousand times slower.
func (m *tableRepair) cursorIn(t table, all []table, span Span) *nameCursor {
	intact := Spans{t.bounds}.Within(span)
	for _, f := range m.flaws[t.path] {
		if !f.nameless {
			intact = intact.Without(f.extent)
		}
	}
	for _, o := range all {
		if flaws := m.flaws[o.path]; len(flaws) > 0 && flaws[0].total && o.above(t) {
			intact = intact.Without(o.bounds)
		}
	}
	c := new(nameCursor)
	c.next, c.stop = iter.Pull2(m.x.files.names(t.path, intact))
	return c
}

// probe reads ascending names of a span in two ways, of which either may avoid a corrupt block. An iterator needs no
// filter, but looks at all levels. Get stops at the newest version, and skips the tables whose filters lack the name.
type probe struct {
	x     *Store
	span  Span
	it    *pebble.Iterator // nil before the first read, and after an error
	value []byte

	prefersGet bool // the other way has failed last, and would probably fail for the next name too
}

// read returns the value of a name, which is valid until the next call, or nil if there is none.
func (p *probe) read(name []byte) ([]byte, error) {
	value, err := p.readPreferred(name)
	if IsCorrupt(err) {
		p.close()
		p.prefersGet = !p.prefersGet
		value, err = p.readPreferred(name)
	}
	return value, err
}

func (p *probe) readPreferred(name []byte) ([]byte, error) {
	if p.prefersGet {
		return p.get(name)
	}
	return p.seek(name)
}

func (p *probe) get(name []byte) ([]byte, error) {
	value, closer, err := p.x.get(p.x.DB, name)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	p.value = append(p.value[:0], value...)
	return p.value, closer.Close()
}

func (p *probe) seek(name []byte) (_ []byte, err error) {
	if p.it == nil {
		if p.it, err = p.x.newIter(&pebble.IterOptions{LowerBound: p.span.From, UpperBound: p.span.To}); err != nil {
			return nil, err
		}
	}
	if p.it.SeekGE(name) && bytes.Equal(p.it.Key(), name) {
		return p.it.ValueAndErr()
	}
	return nil, p.it.Error()
}

func (p *probe) close() {
	if p.it != nil {
		_ = p.it.Close() // seek has returned its errors
		p.it = nil
	}
}
