package script

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

func TestOnlyACompareAndDeleteKeepsOtherTokens(t *testing.T) {
	var contested causal.Row
	for i, token := range bytesOf("theirs", "mine") {
		dot := causal.Dot{Actor: causal.Actor(2 + i), Seq: 1}
		contested = contested.Add(causal.Version{Dot: dot, Kind: causal.KindString, Payload: token, HLC: uint64(1 + i)})
		contested.Vector.Raise(dot)
	}
	const holdsA, holdsB = "call('get', a) == ARGV[1]", "call('get', b) == ARGV[1]"
	for text, want := range map[string]string{
		"if " + holdsA + " then call('del', a) end":                              "theirs mine",
		"if rawequal(call('get', a), ARGV[1]) then call('unlink', a) end":        "theirs mine",
		"if " + holdsA + " and " + holdsB + " then call('del', a, b) end":        "theirs theirs",
		"if " + holdsA + " then call('msetnx', '{k}c', 1) call('del', a) end":    "theirs mine",
		"if " + holdsA + " then call('set', a, 'new') call('del', a) end":        "none mine",
		"if " + holdsA + " then call('rename', b, a) call('del', a) end":         "none none",
		"if call('get', a) ~= false then call('del', a) end":                     "none mine",
		"local old = call('get', a) call('del', a) call('set', '{k}c', ARGV[1])": "none mine",
	} {
		e := &Evaluator{Compile: Compile, Limits: smallMemory}
		s := &types.Space{Rules: &types.Rules{Scripts: e, Level: ring.LatestLevel}}
		s.Begin(ring.SlotOf([]byte("k")), listingSnapshot)
		s.AddRow([]byte("{k}a"), contested)
		s.AddRow([]byte("{k}b"), contested)
		s.AddRow([]byte("{k}c"), causal.Row{})
		s.Run(types.Named("eval"), []byte("k"), bytesOf("local call, a, b = redis.call, KEYS[1], KEYS[2] "+text+
			" return (call('get', a) or 'none') .. ' ' .. (call('get', b) or 'none')", "2", "{k}a", "{k}b", "mine"))
		if got := s.Reply.Err + string(s.Reply.Value); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
