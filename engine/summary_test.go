package engine

import (
	"testing"

	"shoal/internal/causal"
)

// A large collection keeps only a lower bound on its dots, which is looser after an edit than after a rebuild. The
// counts subtract the summary of a row that Open may have rebuilt, so the bound must not show in it.
func TestASummaryDoesNotDependOnTheHistoryOfACollection(t *testing.T) {
	r := &replica{Replica: causal.Replica{ActorID: 7}}
	w := elementWriter{actorID: &r.Replica}
	w.begin()
	flushed := w.put("old", 10, 0)
	w.put("kept", 10, 0)
	w.put("expiring", 10, 1<<50)
	row, _ := w.end()

	w = elementWriter{actorID: &r.Replica, row: row.ToLarge(1)}
	w.begin()
	w.drop("old")
	w.put("new", 10, 0)
	edited, _ := w.end()
	rebuilt := edited.Flat().ToLarge(1)
	r.Flushed.Add(flushed)

	name := append(make([]byte, 32), "key"...)
	size := edited.Elements.Size()
	if got, want := r.summarize(name, edited, size), r.summarize(name, rebuilt, size); got != want {
		t.Fatalf("the edited collection counts as %+v, and the rebuilt one as %+v", got, want)
	}
}
