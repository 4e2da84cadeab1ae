package member

import (
	"testing"
)

func TestTheRateLimitShrinksAtOnceAndGrowsSlowly(t *testing.T) {
	var p rateLimit
	if got := p.adjust(0, 0, false); got != fullShare {
		t.Fatalf("begins with %d", got)
	}
	for range 3 {
		p.adjust(lateTick+1, 0, false)
	}
	if p.share != fullShare/8 {
		t.Fatalf("after three late ticks %d", p.share)
	}
	for range 100 {
		p.adjust(0, slowP99+1, false)
	}
	if p.share != minShare {
		t.Fatalf("while clients wait %d", p.share)
	}
	ticks := 0
	for ; p.share < fullShare; ticks++ {
		p.adjust(1, 1, false)
	}
	if ticks != fullShare-minShare {
		t.Fatalf("back after %d ticks", ticks)
	}
}

// Where there are no clients, a busy machine is no reason to do less, and late ticks make up for what was left out.
func TestTheRateLimitWithoutClients(t *testing.T) {
	p := rateLimit{share: minShare}
	for range fullShare {
		p.adjust(30, 0, true)
	}
	if got := p.adjust(0, 0, true); got != idleFactor*fullShare {
		t.Errorf("the share is %d", got)
	}
	if got := p.adjust(repairEvery, 0, true); got != (idleFactor+1)*fullShare {
		t.Errorf("after a tick that was left out it is %d", got)
	}
	if got := p.adjust(60_000, 0, true); got != maxCatchUp*fullShare {
		t.Errorf("after a minute it is %d", got)
	}
	if got := p.adjust(60_000, 0, false); got != fullShare/2 {
		t.Errorf("with the first client it is %d", got)
	}
}
