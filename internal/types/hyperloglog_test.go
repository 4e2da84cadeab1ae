package types

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
)

func TestHyperLogLogs(t *testing.T) {
	newStore(t).dialogue(`
		pfcount {k}a => 0
		pfadd {k}a => 1
		pfadd {k}a => 0
		pfcount {k}a => 0
		pfadd {k}a a b c => 1
		pfadd {k}a a b => 0
		get {k}a => "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80` + "`" + `\xf3\x80P\xb1\x84K\xfb\x80BZ"
		pfadd {k}b c d e => 1
		pfcount {k}a {k}b {k}missing => 5
		expire {k}b 100 => 1
		pfmerge {k}b {k}a => OK
		pfcount {k}b => 5
		ttl {k}b => 100
		append {k}b x => 34
		pfcount {k}b => INVALIDOBJ Corrupted HLL object detected
		pfdebug encoding {k}a => sparse
		pfdebug decode {k}a => "Z:8436 v:1,1 Z:4274 v:2,1 Z:3068 v:1,1 Z:603"
		pfdebug todense {k}a => 1
		pfdebug todense {k}a => 0
		pfdebug encoding {k}a => dense
		pfcount {k}a => 3
		pfdebug decode {k}a => ERR HLL encoding is not sparse
		pfdebug encoding {k}missing => ERR The specified key does not exist
		pfdebug what {k}a => ERR Unknown PFDEBUG subcommand 'what'
		set {k}s bar => OK
		pfadd {k}s 1 => WRONGTYPE Key is not a valid HyperLogLog string value.
		pfcount {k}a {k}s => WRONGTYPE Key is not a valid HyperLogLog string value.
		pfmerge {k}s {k}a => WRONGTYPE Key is not a valid HyperLogLog string value.
		pfmerge {k}a elsewhere => ` + ErrCrossSlot + `
	`)
}

// Estimates and lengths are those of redis-server 7.0.15, as is the length at which the dense form begins.
func TestEstimates(t *testing.T) {
	var h hyperLogLog
	added := 0
	for _, x := range []struct{ elements, estimate, size int }{
		{10, 10, 48}, {100, 100, 287}, {1000, 1001, 1923}, {10_000, 9987, 12304}, {100_000, 99565, 12304},
	} {
		for ; added < x.elements; added++ {
			h.add(fmt.Append(nil, added))
		}
		b := h.encode()
		var again hyperLogLog
		if !causal.IsHyperLogLog(b) || !again.decode(b) || again.registers != h.registers {
			t.Fatalf("%d elements: what was written cannot be read", added)
		}
		if int(again.count()) != x.estimate || len(b) != x.size {
			t.Errorf("%d elements: %d in %d bytes instead of %d in %d",
				added, again.count(), len(b), x.estimate, x.size)
		}
	}
}

// Elements added on both sides of a network partition are counted, before and after the next PFADD.
func TestHyperLogLogMergesAfterNetworkPartition(t *testing.T) {
	a, b := sides(t)
	a.do("pfadd", "k", "1", "2")
	meet("k", a, b)
	a.do("pfadd", "k", "3")
	b.do("pfadd", "k", "4", "5")
	meet("k", a, b)
	for _, s := range []*store{a, b} {
		var h hyperLogLog
		if _, ok := s.try("get", "k").hyperLogLog(&h); !ok || h.count() != 5 || len(s.rows["k"].Versions) != 2 {
			t.Errorf("%d of %d values", h.count(), len(s.rows["k"].Versions))
		}
	}
	a.do("pfadd", "k", "6")
	var h hyperLogLog
	if _, ok := a.try("get", "k").hyperLogLog(&h); !ok || h.count() != 6 || len(a.rows["k"].Versions) != 1 {
		t.Errorf("%d of %d values", h.count(), len(a.rows["k"].Versions))
	}
}

func TestEstimatesAreCloseEnough(t *testing.T) {
	for seed := range uint64(3) {
		if failure := CheckHyperLogLog(seed << 40); failure != "" {
			t.Error(failure)
		}
	}
}
