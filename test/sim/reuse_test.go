package sim

import "testing"

// Code that keeps a row or a frame beyond its tick would otherwise pass here, and send another key's bytes in a real
// node. This runs a tenth of -seeds.
func TestReusedMemoryChangesNoHistory(t *testing.T) {
	list := []uint64{18000000000021} // a conditional write is voted on again, and its copy is sent in a later tick
	for i := range uint64(*seeds / 10) {
		list = append(list, *fromSeed+i)
	}
	for _, k := range workloadKinds {
		for i := range uint64(*seeds / workloadShare / 10) {
			list = append(list, seedBase(k.name)+*fromSeed+i)
		}
	}
	failed := 0
	for _, seed := range list {
		_, want, _ := Run(seed, nil)
		r := newRandom(seed)
		cfg := configureSeed(seed, r)
		cfg.reuses = true
		w := build(seed, r, cfg, nil)
		w.run()
		if w.sum != want {
			t.Errorf("seed %d has another history: %v", seed, w.broken)
			failed++
			if failed >= *most {
				return
			}
		}
	}
}
