package causal

import (
	"fmt"
	"testing"
)

// The engine asks this about every row that it stores.
func TestTheCheckForConflictsAllocatesNothing(t *testing.T) {
	hash := Row{Versions: []Version{{Dot: Dot{1, 1}, Kind: KindTombstone}}, Vector: Vector{{1, 20}}}
	for seq := uint64(2); seq <= 20; seq++ {
		payload := ElementPayload(fmt.Append(nil, "field", seq), nil)
		hash.Versions = append(hash.Versions, Version{Dot: Dot{1, seq}, Kind: KindHash, Payload: payload})
	}
	for name, row := range map[string]Row{
		"string":  {Versions: []Version{{Kind: KindString}}},
		"counter": {Versions: []Version{{Kind: KindString, Payload: []byte("5")}, {Kind: KindCount}}},
		"hash":    hash, "large hash": hash.ToLarge(1),
	} {
		if n := testing.AllocsPerRun(10, func() {
			if onStack := row; onStack.MayHaveConflict() {
				t.Errorf("the %s is counted", name)
			}
		}); n > 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}
