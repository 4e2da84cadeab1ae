package coord

import (
	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/ring"
)

// rowsHeld remembers of rows that R owners hold them as they are. It may forget, and then they are asked.
type rowsHeld struct {
	tags  []uint64 // by the hash of a key: the tag of its row, and in the lowest bit whether R owners hold that
	drops uint64   // flushes: what is missing is not missing as it was before
	until int64    // when the last lease ends, by Uptime: without one nothing is noted, which writes would pay for
	blind bool     // rows have changed that were not noted
}

// goOn notes that there is a lease until then. What was noted before rows changed unnoticed is forgotten.
func (x *rowsHeld) goOn(until int64) {
	if x.until = max(x.until, until); x.blind {
		x.drops, x.blind = x.drops+1, false
	}
}

// find is the place that says whether a row is held, and the row's tag; nil: nothing is remembered of it.
func (ls *Leases) find(p ring.Partition, key []byte, row *causal.Row) (at *uint64, tag uint64) {
	if len(ls.held.tags) == 0 || ls.led(p) == nil || ls.held.blind || ls.m.Uptime >= ls.held.until {
		return nil, 0
	}
	h := xxhash.Sum64(key)
	tag = (h ^ row.Digest()) * 0x9e3779b97f4a7c15
	tag = (tag ^ tag>>32 ^ uint64(ls.m.store.Replica(p).ActorID) + ls.held.drops) * 0xd6e8feb86659fd93
	return ls.held.at(h), tag &^ 1
}

func (x *rowsHeld) at(hash uint64) *uint64 { return &x.tags[hash&uint64(len(x.tags)-1)] }

// changed: from now on, by Uptime, the key's row is another one, or is the same again, and nobody else need have it.
// Without a key all rows of a partition are.
func (x *rowsHeld) changed(now int64, key []byte) {
	switch {
	case key == nil:
		x.drops++
	case now >= x.until:
		x.blind = true
	case len(x.tags) > 0:
		*x.at(xxhash.Sum64(key)) = 0
	}
}

// watch has an operation that asks R owners for a row, or sends it to them, tell when they hold it: see learn.
func (ls *Leases) watch(p *pending, row *causal.Row) {
	if at, tag := ls.find(p.op.Partition, p.op.Key, row); at != nil {
		*at, p.learns = tag, tag
	}
}

// learn notes that R owners hold the row that an operation is about, unless it has changed since.
func (ls *Leases) learn(p *pending) {
	if p.learns == 0 {
		return
	}
	if at := ls.held.at(xxhash.Sum64(p.op.Key)); *at == p.learns {
		*at |= 1
	}
}

// heldByR reports whether R owners hold a row, as far as this node knows: it was acknowledged or read, or what they
// have durably says so.
func (ls *Leases) heldByR(p ring.Partition, key []byte, row *causal.Row) bool {
	if ls.durableAtR(p, row) { // first, since clocks are in the processor's cache and a key's tag is not
		return true
	}
	at, tag := ls.find(p, key, row)
	return at != nil && *at == tag|1
}

// durableAtR reports whether the durable clocks of enough other owners have all versions of a row.
func (ls *Leases) durableAtR(p ring.Partition, row *causal.Row) bool {
	if row.Large() || len(row.Versions) == 0 || len(row.Versions) > maxLookedUp {
		return false
	}
	need := quorum(ls.m.cfg.R, ls.m.ring.OwnersOf(p)) - 1
	for _, l := range ls.led(p) {
		if c := ls.m.cfg.Others.DurableAt(p, l.peer); c != nil && containsAll(c, row) {
			if need--; need <= 0 {
				return true
			}
		}
	}
	return false
}

// maxLookedUp bounds the versions of a row that are looked for in clocks.
const maxLookedUp = 8

func containsAll(c *causal.Clock, row *causal.Row) bool {
	for i := range row.Versions {
		if !c.Contains(row.Versions[i].Dot) {
			return false
		}
	}
	return true
}
