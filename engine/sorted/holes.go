package sorted

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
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
// The holes are stored in a file of their own, because a corrupt table can make an ingestion fail.
type Holes struct {
	fs      vfs.FS
	dir     string
	turn    chan struct{} // semaphore that serializes all changes of the store
	current atomic.Pointer[holeSet]
}

type holeSet struct {
	spans      Spans
	generation uint64
}

const holesFile = "holes"

// errHole is the error of a read in a hole.
var errHole = fmt.Errorf("engine: %w", causal.ErrHole)

// ErrBusy means that the holes cannot be closed now, because the store is being changed or has new ones.
var ErrBusy = errors.New("engine: the sorted store is being changed")

// Spans returns the names that are in a hole. It is safe for concurrent use.
func (h *Holes) Spans() Spans {
	spans, _ := h.Get()
	return spans
}

// Get returns Spans, and a generation that grows whenever a hole opens. It is 0 if there has been none since Open.
func (h *Holes) Get() (_ Spans, generation uint64) {
	if set := h.current.Load(); set != nil {
		return set.spans, set.generation
	}
	return nil, 0
}

// absent returns the error, if any, of a read that did not find a name.
func (h *Holes) absent(name []byte) error {
	if h.Spans().Has(name) {
		return errHole
	}
	return nil
}

// open durably adds holes. The caller has the turn.
func (h *Holes) open(lost Spans) error {
	spans, generation := h.Get()
	for _, s := range lost {
		spans = spans.With(s)
	}
	return h.store(holeSet{spans, generation + 1})
}

// Keep durably replaces the holes of a generation with a subset. The other names are absent from then on.
func (h *Holes) Keep(spans Spans, generation uint64) error {
	select {
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
	default:
		return ErrBusy
	}
	if _, current := h.Get(); current != generation {
		return ErrBusy
	}
	return h.store(holeSet{spans, generation})
}

// Erased durably closes the holes in spans whose rows were all deleted. It waits for other changes of the store.
func (h *Holes) Erased(erased []Span) error {
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	spans, generation := h.Get()
	changed := false
	for _, s := range erased {
		changed = changed || spans.Overlaps(s)
		spans = spans.Without(s)
	}
	if !changed {
		return nil
	}
	return h.store(holeSet{spans, generation})
}

func (h *Holes) store(set holeSet) error {
	if err := files.Replace(h.fs, h.dir, holesFile, encodeHoles(set.spans)); err != nil {
		return err
	}
	h.current.Store(&set)
	return nil
}

// load reads the holes that an earlier run has left.
func (h *Holes) load() error {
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
		h.current.Store(&holeSet{spans, 1})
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
