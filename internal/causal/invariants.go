package causal

import "shoal/internal/invariant"

// checkRow asserts the invariants of a Row's Versions and Vector. Merges walk both lists in order, and take a dot that
// a vector covers and its row lacks for a removed version.
func checkRow(c *Row) {
	for i, d := range c.Vector {
		invariant.Check(d.Seq > 0 && (i == 0 || c.Vector[i-1].Actor < d.Actor), "a vector is sorted by actor")
	}
	invariant.Check(!c.Vector.listsSealed(), "a vector has no entry below its horizon")
	for i := range c.Versions {
		d := c.Versions[i].Dot
		invariant.Check(i == 0 || c.Versions[i-1].Dot.Compare(d) < 0, "a row has one version per dot, sorted")
		invariant.Check(c.Vector.Covers(d), "a row's vector covers its versions")
	}
}

// checkEntry asserts the invariants of an Entry. They give each set of dots one form, so clocks compare run by run.
func checkEntry(e *Entry) {
	end := e.Base
	for _, r := range e.Above {
		invariant.Check(end < r.From-1 && r.From <= r.To, "the runs of a clock are sorted, with gaps between them")
		end = r.To
	}
}
