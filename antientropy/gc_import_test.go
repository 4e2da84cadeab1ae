package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

func (x *gcWorld) setImports(dbs ring.DatabaseSet) {
	for _, c := range x.collectors {
		c.Install(x.now, c.ring.AtLevel(ring.Level3).WithImports(0, dbs))
	}
}

func TestAnImportKeepsExpiredRowsUntilItEnds(t *testing.T) {
	x := newGCWorld(t, 100)
	x.setImports(ring.OneDatabase(0))
	expiring := causal.Version{Kind: causal.KindString, Expiry: x.now + 100, Mortal: true}
	x.put("expired", expiring)
	x.put(string(ring.InDatabase(1, []byte("elsewhere"))), expiring)
	x.put("deleted", causal.Version{Kind: causal.KindTombstone})
	for range 3 {
		x.sync()
		x.pass(25)
	}
	looks := x.gcStores[0].looks
	x.pass(25)
	if _, kept := x.gcStores[0].rows["expired"]; !kept || len(x.gcStores[0].rows) != 1 || x.gcStores[0].looks != looks {
		t.Fatalf("rows %v, examined %d more times", x.gcStores[0].rows, x.gcStores[0].looks-looks)
	}
	x.setImports(0)
	x.pass(25)
	if len(x.gcStores[0].rows) != 0 {
		t.Fatal("the expired row stays after the import")
	}
}

// Outside an import, a missing version that has expired is taken to be garbage-collected.
func TestAnImportRestoresAnExpiredVersion(t *testing.T) {
	x := newGCWorld(t, 100)
	x.put("k", causal.Version{Kind: causal.KindString, Expiry: 5})
	rep, in := x.stores[0].Replica(0), &wire.KeyRow{Key: []byte("k"), Row: x.stores[0].rows["k"]}
	for imports, versions := range map[ring.DatabaseSet]int{ring.OneDatabase(0): 1, ring.OneDatabase(1): 0} {
		m := &Comparer{ring: x.collectors[0].ring.AtLevel(ring.Level3).WithImports(0, imports)}
		m.active = &exchange{}
		r := m.restoration(100_000, rep, in, causal.Row{}, nil, &rep.Clock)
		if got := len(unexpired(rep, r.row, r.in, r.expired).Versions); got != versions {
			t.Errorf("with the databases %v under import, %d versions are restored", imports.List(), got)
		}
	}
}
