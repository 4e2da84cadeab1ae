package types

import (
	"bytes"
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// Watch is the operation of WATCH, also within a group. It replies with a mark of the key, for Group.Unless. Although
// it writes nothing, it is routed as a write, so that it runs on the node that would coordinate one: owners collect
// tombstones at different times.
const Watch = 120 | Writes

// unless is the code of a condition in a group. It is routed as a write for the same reason.
const unless = 121 | Writes

// For each version of the row, a mark holds a byte that says whether it was live, and its dot. For a row of more than
// markVersions, the mark is a hash of the live versions, which misses an element that was added and removed in between.
const (
	markSize     = 1 + 8 + 8
	markVersions = 64
)

func (c *Call) watch() {
	c.ReadsState = true
	if c.Row.Large() && c.Row.Elements.Versions() <= markVersions {
		c.flat()
	}
	if len(c.Row.Versions) > markVersions || c.Row.Large() {
		c.bulk(c.liveHash())
		return
	}
	b := make([]byte, 0, markSize*len(c.Row.Versions))
	for i := range c.Row.Versions {
		b = c.mark(b, &c.Row.Versions[i])
	}
	c.bulk(b)
}

func (c *Call) liveHash() []byte {
	return binary.BigEndian.AppendUint64(nil, c.Row.LiveDigest(c.Now))
}

func (c *Call) mark(b []byte, v *causal.Version) []byte {
	live := byte(0)
	if c.Row.Live(v, c.Now) {
		live = 1
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(append(b, live), uint64(v.Dot.Actor)), v.Dot.Seq)
}

// unchanged reports whether the key is as it was when it was marked: every version existed then and its liveness has
// not changed, and every version that was live still exists. Tombstones may have been collected.
func (c *Call) unchanged(mark []byte) bool {
	c.ReadsState = true
	if len(mark) > 0 && len(mark) < markSize {
		return bytes.Equal(mark, c.liveHash())
	}
	if c.Row.Large() {
		c.flat()
	}
	live := 0
	for was := range slices.Chunk(mark, markSize) {
		live += int(was[0])
	}
	for i := range c.Row.Versions {
		is := c.mark(nil, &c.Row.Versions[i])
		if !contains(mark, is) {
			return false
		}
		live -= int(is[0])
	}
	return live == 0
}

func contains(mark, one []byte) bool {
	for was := range slices.Chunk(mark, markSize) {
		if bytes.Equal(was, one) {
			return true
		}
	}
	return false
}
