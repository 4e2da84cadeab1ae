package sorted

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync/atomic"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Holes are the ranges of names in which corrupt blocks were removed (repair.go). A name in a hole that Pebble lacks is
// unreadable, not absent, until the store's caller has restored the rows and closes the hole. A name that Pebble has is
// valid: it was written after the lost block, or the block cannot have held it.
//
// A hole can reach across the partitions of several Stores. Each therefore has its own set, which gets every new hole,
// and from which it removes what it has made up for or has no part in. A name is in a hole while any set has it.
type Holes struct {
	file  *holeFile
	index int
}

// holeFile stores the holes of all Stores. They have a file of their own, because a corrupt table can make an ingestion
// fail.
type holeFile struct {
	fs        vfs.FS
	dir       string
	writing   chan struct{} // semaphore that serializes changes
	repairing atomic.Bool   // the newest holes may not have been cut out yet
	current   atomic.Pointer[holeSet]
}

// holeSet is immutable.
type holeSet struct {
	of         []Spans // by Store
	generation uint64
}

func (s *holeSet) union() (all Spans) {
	for _, span := range slices.Concat(s.of...) {
		all = all.With(span)
	}
	return all
}

// without returns a copy in which no Store has some names.
func (s *holeSet) without(names []Span) holeSet {
	out := holeSet{slices.Clone(s.of), s.generation}
	for i := range out.of {
		for _, span := range names {
			out.of[i] = out.of[i].Without(span)
		}
	}
	return out
}

const holesFile = "holes"

// errHole is the error of a read in a hole.
var errHole = fmt.Errorf("engine: %w", causal.ErrHole)

// ErrBusy means that the holes cannot be closed now, because the store is being repaired or has new ones.
var ErrBusy = errors.New("engine: the sorted store is being changed")

// Spans returns the names that are in a hole. It is safe for concurrent use.
func (h Holes) Spans() Spans {
	spans, _ := h.Get()
	return spans
}

// Get returns Spans, and a generation that grows whenever a hole opens. It is 0 if there has been none since Open.
func (h Holes) Get() (_ Spans, generation uint64) {
	set := h.file.current.Load()
	return set.of[h.index], set.generation
}

// absent returns the error, if any, of a read that did not find a name.
func (h Holes) absent(name []byte) error {
	if h.Spans().Has(name) {
		return errHole
	}
	return nil
}

// Keep durably replaces this Store's holes of a generation with a subset. Its other names are absent from then on. own
// are names that no other Store has a part in, so that their holes close without waiting for the others.
func (h Holes) Keep(spans Spans, own []Span, generation uint64) error {
	f := h.file
	f.writing <- struct{}{}
	defer func() { <-f.writing }()
	current := f.current.Load()
	if f.repairing.Load() || current.generation != generation {
		return ErrBusy
	}
	next := current.without(own)
	next.of[h.index] = spans
	return f.store(next)
}

// CloseErased durably closes the holes in spans whose rows were all deleted. It waits for a Repair in progress.
func (x *Store) CloseErased(erased []Span) error {
	x.turn <- struct{}{}
	defer func() { <-x.turn }()
	f := &x.holes
	f.writing <- struct{}{}
	defer func() { <-f.writing }()
	current := f.current.Load()
	if !slices.ContainsFunc(erased, current.union().Overlaps) {
		return nil
	}
	return f.store(current.without(erased))
}

// open durably adds holes.
func (h *holeFile) open(lost Spans) error {
	h.writing <- struct{}{}
	defer func() { <-h.writing }()
	current := h.current.Load()
	next := holeSet{slices.Clone(current.of), current.generation + 1}
	for i := range next.of {
		for _, span := range lost {
			next.of[i] = next.of[i].With(span)
		}
	}
	return h.store(next)
}

// divide gives all holes to each of n Stores.
func (h *holeFile) divide(n int) {
	current := h.current.Load()
	h.current.Store(&holeSet{slices.Repeat([]Spans{current.union()}, n), current.generation})
}

func (h *holeFile) store(set holeSet) error {
	if err := files.Replace(h.fs, h.dir, holesFile, encodeHoles(set.union())); err != nil {
		return err
	}
	h.current.Store(&set)
	return nil
}

// load reads the holes that an earlier run has left.
func (h *holeFile) load() error {
	f, err := h.fs.Open(h.fs.PathJoin(h.dir, holesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	b, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	spans, err := decodeHoles(b)
	if err != nil {
		return fmt.Errorf("file %s: %w", h.fs.PathJoin(h.dir, holesFile), err)
	}
	if len(spans) > 0 {
		h.current.Store(&holeSet{[]Spans{spans}, 1})
	}
	return nil
}

// encodeHoles returns a sealed value with the two bounds of each span, each after its length.
func encodeHoles(spans Spans) []byte {
	b := make([]byte, format.SealSize)
	for _, s := range spans {
		b = format.AppendBlock(format.AppendBlock(b, s.From), s.To)
	}
	format.Seal([]byte(holesFile), b)
	return b
}

func decodeHoles(value []byte) (spans Spans, _ error) {
	b, err := format.Unseal([]byte(holesFile), value)
	if err != nil {
		return nil, err
	}
	for len(b) > 0 {
		var s Span
		if s.From, b, err = format.TakeBlock(b); err == nil {
			s.To, b, err = format.TakeBlock(b)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", format.ErrUnreadable, err)
		}
		spans = spans.With(s)
	}
	return spans, nil
}
