package types

import (
	"bytes"
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// Below feature level 4 the argument of Evict is a list of versions, because the coordinator may run a release that
// knows no Mark. For each version it holds a byte that says whether it was live, and its dot. For a row of more than
// maxListedVersions it is a hash of the live versions.
const (
	listedVersionSize = 1 + 8 + 8
	maxListedVersions = 64
)

// EvictMark returns the argument of Evict for the key of a call, which must exist. Only the call's Snapshot and Rules
// are used.
func (c *Call) EvictMark() []byte {
	c.begin(true)
	if c.Rules.Level >= ring.Level4 {
		return markOf(c, nil).encode()
	}
	if c.Row.Large() && c.Row.Elements.Versions() <= maxListedVersions {
		c.flat()
	}
	if len(c.Row.Versions) > maxListedVersions || c.Row.Large() {
		return liveHash(c)
	}
	list := make([]byte, 0, listedVersionSize*len(c.Row.Versions))
	for i := range c.Row.Versions {
		list = appendListed(list, c, &c.Row.Versions[i])
	}
	return list
}

// stillChosen reports whether a key that exists is as it was when EvictMark returned the mark.
func stillChosen(c *Call, mark []byte) bool {
	if m, ok := DecodeMark(mark); ok {
		return m.stillIs(markOf(c, nil))
	}
	if len(mark) > 0 && len(mark) < listedVersionSize {
		return bytes.Equal(mark, liveHash(c))
	}
	if c.Row.Large() {
		c.flat()
	}
	listed, live := slices.Collect(slices.Chunk(mark, listedVersionSize)), 0
	for _, was := range listed {
		live += int(was[0])
	}
	for i := range c.Row.Versions {
		is := appendListed(nil, c, &c.Row.Versions[i])
		if !slices.ContainsFunc(listed, func(was []byte) bool { return bytes.Equal(was, is) }) {
			return false
		}
		live -= int(is[0])
	}
	return live == 0 // a tombstone may have been collected
}

func liveHash(c *Call) []byte { return binary.BigEndian.AppendUint64(nil, c.Row.LiveDigest(c.Now)) }

func appendListed(b []byte, c *Call, v *causal.Version) []byte {
	live := byte(0)
	if c.Row.Live(v, c.Now) {
		live = 1
	}
	b = binary.BigEndian.AppendUint64(append(b, live), uint64(v.Dot.Actor))
	return binary.BigEndian.AppendUint64(b, v.Dot.Seq)
}
