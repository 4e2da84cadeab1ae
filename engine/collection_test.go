package engine

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/causal"
)

// This file adds collections to the random tests. Elements are added, removed and rewritten as a coordinator does it,
// in the form in which the store returns the row. The model names each element by its key, a slash and its name.

const (
	elementNames = 12
	editDots     = 4 // of one edit, at most
)

// collectionOf returns the collection key that corresponds to a string key.
func collectionOf(key string) string { return "many " + key }

func isCollection(key []byte) bool { return strings.HasPrefix(string(key), collectionOf("")) }

// edit writes and removes a few elements of a key.
func (c *change) edit(t testing.TB, key string, size int) {
	t.Helper()
	key = collectionOf(key)
	row, err := c.s.Look(refOf(0, key))
	must(t, err)
	w := elementWriter{actorID: c.s.Replica(0), row: row}
	w.begin()
	for range 1 + c.rng.IntN(editDots-1) {
		name := fmt.Sprint("element ", c.rng.IntN(elementNames))
		if c.rng.IntN(3) == 0 {
			w.drop(name)
			delete(c.next.newest, key+"/"+name)
			continue
		}
		expiry := int64(0)
		if c.rng.IntN(4) == 0 {
			expiry = 1<<50 + c.rng.Int64N(3)
		}
		d := w.put(name, size, expiry)
		c.next.newest[key+"/"+name] = d
	}
	row, dots := w.end()
	if len(dots) > 0 && dots[0].Seq%4 == 0 { // as after a merge, which is logged in full
		row = row.Flat().ToLarge(c.s.opt.largeLeast)
		c.s.Prewrite(refOf(0, key), row)
	}
	c.s.Put(refOf(0, key), row, dots)
	for _, d := range dots {
		c.next.log(d)
	}
}

// elementWriter changes a collection in either form.
type elementWriter struct {
	actorID  *causal.Replica
	row      causal.Row
	elements *causal.Elements // nil: the row is one list
	versions []causal.Version
	dots     []causal.Dot
}

func (w *elementWriter) begin() {
	if w.row.Large() {
		w.elements = w.row.Edit()
		return
	}
	isElement := func(v causal.Version) bool { return v.Kind.Element() }
	w.versions = slices.DeleteFunc(slices.Clone(w.row.Versions), func(v causal.Version) bool { return !isElement(v) })
}

func (w *elementWriter) put(name string, size int, expiry int64) causal.Dot {
	d := w.actorID.Next()
	w.dots = append(w.dots, d)
	v := causal.Version{Dot: d, Kind: causal.KindHash, HLC: d.Seq, Expiry: expiry}
	value := elementValue(d, size)
	if w.elements != nil {
		w.elements.Put([]byte(name), v, value)
		return d
	}
	w.drop(name)
	v.Payload = causal.ElementPayload([]byte(name), value)
	w.versions = append(w.versions, v)
	return d
}

func (w *elementWriter) drop(name string) {
	if w.elements != nil {
		w.elements.Drop([]byte(name))
		return
	}
	w.versions = slices.DeleteFunc(w.versions, func(v causal.Version) bool {
		have, _ := v.Element()
		return string(have) == name
	})
}

// end returns the row, with a tombstone if nothing else records the write.
func (w *elementWriter) end() (causal.Row, []causal.Dot) {
	has := func(d causal.Dot) bool {
		if w.elements == nil {
			return slices.ContainsFunc(w.versions, func(v causal.Version) bool { return v.Dot == d })
		}
		return causal.Row{Elements: w.elements}.Find(d) != nil
	}
	if len(w.dots) == 0 || !has(w.dots[len(w.dots)-1]) {
		d := w.actorID.Next()
		w.dots = append(w.dots, d)
		w.versions = append(w.versions, causal.Version{Dot: d, HLC: d.Seq})
	}
	slices.SortFunc(w.versions, func(a, b causal.Version) int { return a.Dot.Compare(b.Dot) })
	vector := slices.Clone(w.row.Vector).With(w.dots[len(w.dots)-1])
	row := causal.Row{Versions: w.versions, Vector: vector}
	if w.elements != nil {
		row.Edited(w.elements)
	}
	return row, w.dots
}

// elementValue derives the value of an element from its dot.
func elementValue(d causal.Dot, size int) []byte {
	return bytes.Repeat([]byte{byte(d.Seq)}, int(d.Seq)%(size/elementNames+1))
}

// showElements notes the dots of a collection's elements, under their names.
func showElements(t testing.TB, rows map[string]causal.Dot, key []byte, row causal.Row) {
	t.Helper()
	for i := range row.Versions {
		v := &row.Versions[i]
		if v.Kind == causal.KindTombstone {
			continue
		}
		name, value := v.Element()
		at := string(key) + "/" + string(name)
		if _, twice := rows[at]; twice || len(value) > 0 && value[0] != byte(v.Dot.Seq) {
			t.Fatalf("%s is there twice (%v) or has another's value: %v", at, twice, v)
		}
		rows[at] = v.Dot
	}
}

// keysOf returns the number of keys among the visible entries.
func keysOf(rows map[string]causal.Dot) int {
	keys := map[string]bool{}
	for at := range rows {
		key, _, _ := strings.Cut(at, "/")
		keys[key] = true
	}
	return len(keys)
}

// forget removes a key and its elements from the visible entries.
func (st *state) forget(key string) {
	maps.DeleteFunc(st.newest, func(at string, _ causal.Dot) bool {
		return at == key || strings.HasPrefix(at, key+"/")
	})
}

// differences counts the puts in a segment that are deltas.
func differences(t testing.TB, b []byte, num uint32) (n int) {
	t.Helper()
	var e format.Entry
	for rec, ok := wal.RecordAt(b, 0, num); ok; rec, ok = wal.RecordAt(b, rec.End(), num) {
		for body := rec.Body; len(body) > 0; {
			var err error
			body, err = e.Decode(body, true)
			must(t, err)
			if e.Kind != format.EntryPut || len(e.Block) == 0 || format.IsFiled(e.Block) {
				continue
			}
			row, err := causal.DecodeRow(e.Block[format.SealSize:])
			must(t, err)
			if row.Delta != nil {
				n++
			}
		}
	}
	return n
}
