package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/test/resptest"
)

func TestASeedDeterminesItsSteps(t *testing.T) {
	for seed := range uint64(12) {
		once, again := generate(drawScenario(seed, nil), redis74), generate(drawScenario(seed, nil), redis74)
		if len(once) < stepsPerSeed || fmt.Sprint(once) != fmt.Sprint(again) {
			t.Fatalf("seed %d has %d steps, and then %d other ones", seed, len(once), len(again))
		}
	}
}

func TestEveryStateMeetsEveryOtherOption(t *testing.T) {
	met := map[[2]string]bool{}
	for seed := range uint64(2000) {
		drawn := drawScenario(seed, nil).drawn
		for _, a := range drawn {
			for _, b := range drawn {
				met[[2]string{a, b}] = true
			}
		}
	}
	for _, state := range allOptions() {
		for _, other := range allOptions() {
			wanted := strings.HasPrefix(state, "state=") && !strings.HasPrefix(other, "state=")
			if wanted && !met[[2]string{state, other}] {
				t.Errorf("%s never meets %s", state, other)
			}
		}
	}
}

func TestChoosingAnOptionKeepsTheOtherDraws(t *testing.T) {
	only, err := parseChoices("mode=strong")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		free, chosen := drawScenario(seed, nil).drawn, drawScenario(seed, only).drawn
		if chosen[0] != "mode=strong" || !slices.Equal(free[1:], chosen[1:]) {
			t.Errorf("seed %d draws %v, and with a choice %v", seed, free, chosen)
		}
	}
	if _, err := parseChoices("mode=weak"); err == nil {
		t.Error("an unknown option was accepted")
	}
}

func TestErrorsCountOnlyInTheStatesThatPermitThem(t *testing.T) {
	const forbidden = outcome(-1)
	full, restart := &change{refusesData: true}, &change{errors: inFlight}
	repairing := func(fullSync bool) *change { return &change{mayLackQuorum: func() bool { return fullSync }} }
	for _, x := range []struct {
		change         *change
		command, reply string
		want           outcome
	}{
		{nil, "set s0{a} v", "+OK", applied},
		{nil, "set s0{a} v", "-WRONGTYPE", applied},
		{nil, "set s0{a} v", "-UNCERTAIN", forbidden},
		{nil, "set s0{a} v", "-OOM", forbidden},
		{restart, "set s0{a} v", "-UNCERTAIN", unknown},
		{restart, "set s0{a} v", "-TRYAGAIN", refused},
		{restart, "set s0{a} v", "-CLUSTERDOWN", forbidden},
		{restart, "set s0{a} v", "-MISCONF", forbidden},
		{repairing(false), "set s0{a} v", "-NOREPLICAS", forbidden},
		{repairing(true), "set s0{a} v", "-NOREPLICAS", refused},
		{full, "set s0{a} v", "-MISCONF", refused},
		{full, "mset s0{a} v s0{b} v", "-MISCONF", unknown},
		{full, "del s0{a}", "-MISCONF", forbidden},
		{full, "get s0{a}", "-MISCONF", forbidden},
	} {
		tr := &trial{scenario: &scenario{spread: true}, change: x.change, counts: map[string]int{},
			bench: &bench{commands: commandFlags{"set": {"denyoom"}, "mset": {"denyoom"}}}}
		a, err := tr.classify(answer{
			unit:    unit{calls: []call{{args: strings.Fields(x.command)}}},
			replies: []resptest.Reply{replyOf(t, x.reply+"\r\n")},
		})
		if _, failed := errors.AsType[*failure](err); failed {
			a.outcome = forbidden
		}
		if a.outcome != x.want {
			t.Errorf("%s => %s in %+v: outcome %d, want %d", x.command, x.reply, x.change, a.outcome, x.want)
		}
	}
}
