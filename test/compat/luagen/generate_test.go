package main

import (
	"strings"
	"testing"
)

func mustLoad(t *testing.T) grammar {
	t.Helper()
	g, err := loadGrammar()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestEveryProductionIsUsed(t *testing.T) {
	g, used := mustLoad(t), map[string]bool{}
	for seed := range uint64(1000) {
		g.generate(seed, used)
	}
	for name, r := range g {
		for _, production := range r.all {
			if !used[production] {
				t.Errorf("no program uses this production of %s: %s", name, production)
			}
		}
	}
}

func TestASeedAlwaysGivesTheSameProgram(t *testing.T) {
	first, again := mustLoad(t).generate(7, nil).String(), mustLoad(t).generate(7, nil).String()
	if first != again {
		t.Errorf("first:\n%s\nthen:\n%s", first, again)
	}
	if other := mustLoad(t).generate(8, nil).String(); other == first {
		t.Error("seeds 7 and 8 give the same program")
	}
}

func TestShrinkingKeepsOnlyTheCause(t *testing.T) {
	const cause = "string.format("
	g, shrunk := mustLoad(t), 0
	for seed := uint64(0); shrunk < 5; seed++ {
		program := g.generate(seed, nil)
		differs := func() bool { return strings.Contains(program.String(), cause) }
		before := len(program.String())
		if !differs() || before < 2000 {
			continue
		}
		shrunk++
		g.shrink(program, differs)
		if !differs() || len(program.String()) > before/4 {
			t.Errorf("seed %d shrank from %d bytes to:\n%s", seed, before, program)
		}
	}
}
