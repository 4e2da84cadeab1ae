package types

import (
	"bytes"
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
)

// Watch is the operation of WATCH, also in a group: it answers a mark of the key, for Group.Unless. It counts as a
// write, although it writes nothing, so that the node answers it that would coordinate one: owners forget tombstones at
// different moments.
const Watch = 120 | Writes

// unless is the head of a condition in a group, which counts as a write for the same reason.
const unless = 121 | Writes

// A mark has a byte for each version of the row, which says whether that was live, and its dot. That of a row of
// more than markVersions is a hash of the live ones: then an element that was added and removed meanwhile is not
// noticed.
const (
	markSize     = 1 + 8 + 8
	markVersions = 64
)

func (c *Call) watch() {
	c.Looked = true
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
	if v.Live(c.Now) {
		live = 1
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(append(b, live), uint64(v.Dot.Actor)), v.Dot.Seq)
}

// unchanged reports whether the key is as it was when it was marked: each version was there and as live as it is, and
// each that was live is still there. Tombstones may have gone.
func (c *Call) unchanged(mark []byte) bool {
	c.Looked = true
	if len(mark) > 0 && len(mark) < markSize {
		return bytes.Equal(mark, c.liveHash())
	}
	c.flat()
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
