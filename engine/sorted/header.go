package sorted

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"

	"shoal/engine/format"
)

// headerNames are the store's own metadata and the snapshots of the replicas. No other node can restore them, so the
// Store keeps a copy in memory for Repair.
var headerNames = Span{allNames.From, []byte{format.SpaceLog}}

// header is the copy of headerNames. It is safe for concurrent use.
type header struct {
	mu     sync.Mutex
	values map[string][]byte // an empty one is deleted
}

func (h *header) set(pairs ...Pair) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range pairs {
		h.values[string(p.Name)] = p.Value
	}
}

// within returns the names in a span, in order, with their values.
func (h *header) within(span Span) (pairs []Pair) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(h.values)) {
		if span.Has([]byte(name)) {
			pairs = append(pairs, Pair{[]byte(name), h.values[name]})
		}
	}
	return pairs
}

// Header returns the verified payload of one of the store's own metadata values, without reading the disk. It is nil if
// there is none, and must not be modified. Any goroutine may call Header.
func (x *Store) Header(name []byte) (payload []byte, _ error) {
	x.header.mu.Lock()
	defer x.header.mu.Unlock()
	if value := x.header.values[string(name)]; len(value) > 0 {
		return format.Unseal(name, value)
	}
	return nil, nil
}

// loadHeader reads the copy of headerNames.
func (x *Store) loadHeader() error {
	it, err := x.Iter(headerNames.From, headerNames.To)
	if err != nil {
		return err
	}
	x.header.values = map[string][]byte{}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var value []byte
		value, err = it.ValueAndErr()
		x.header.set(Pair{it.Key(), bytes.Clone(value)})
	}
	if err = cmp.Or(err, it.Close()); err != nil {
		return Unreadable(err)
	}
	return nil
}
