package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

func (x *reaping) setImports(dbs ring.DatabaseSet) {
	for _, c := range x.collectors {
		c.Install(x.now, ring.WithImports(ring.AtLevel(c.ring, ring.Level3), dbs))
	}
}

func TestAnImportKeepsExpiredRowsUntilItEnds(t *testing.T) {
	x := newReaping(t, 100)
	x.setImports(ring.OneDatabase(0))
	expiring := causal.Version{Kind: causal.KindString, Expiry: x.now + 100, Mortal: true}
	x.put("expired", expiring)
	x.put(string(ring.InDatabase(1, []byte("elsewhere"))), expiring)
	x.put("deleted", causal.Version{Kind: causal.KindTombstone})
	for range 3 {
		x.sync()
		x.pass(25)
	}
	looks := x.graves[0].looks
	x.pass(25)
	if _, kept := x.graves[0].rows["expired"]; !kept || len(x.graves[0].rows) != 1 || x.graves[0].looks != looks {
		t.Fatalf("rows %v, examined %d more times", x.graves[0].rows, x.graves[0].looks-looks)
	}
	x.setImports(0)
	if x.pass(25); len(x.graves[0].rows) != 0 {
		t.Fatal("the expired row stays after the import")
	}
}
