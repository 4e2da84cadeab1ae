package coord

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/btree"
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// failingPages are the pages of one row of a store.
type failingPages struct {
	store *memory
	key   string
	pages []btree.Page
}

func (x *failingPages) Add(_ []byte, page btree.Page, _ bool) uint64 {
	x.pages = append(x.pages, page)
	return uint64(len(x.pages) - 1)
}

func (x *failingPages) Load(r btree.Ref) (btree.Page, error) {
	if s := x.store; s.failIn > 0 {
		s.failIn--
		if s.failIn == 0 {
			s.corrupted[x.key] = true
			return btree.Page{}, causal.ErrUnreadable
		}
	}
	return x.pages[r.ID], nil
}

func (s *memory) paged(key string, row causal.Row) causal.Row {
	if s.failIn == 0 || !row.Large() {
		return row
	}
	pages, trees := &failingPages{store: s, key: key}, row.Trees()
	for i := range trees {
		trees[i] = trees[i].Replace(btree.Tree{}).Write(pages, pages)
	}
	return row.WithTrees(trees)
}

// Each load of a page fails in turn, on each owner, also while owners differ and exchange full rows. Every operation
// ends with the right result or an error that is true, and no replica loses a field.
func TestAFailingPageNeverYieldsWrongData(t *testing.T) {
	requests := [][]string{{"hget", "f1"}, {"hset", "f1", "new"}, {"hsetnx", "g", "new"}, {"hdel", "f2"}}
	failures := 0
	for _, request := range requests {
		for scenario := range 3 * 3 * 4 {
			at, failing, behind := []int{a, b, d}[scenario%3], scenario/3%3, scenario/9
			for load := 1; failPage(t, request, at, failing, behind, load); load++ {
				failures++
			}
		}
	}
	if failures < 100 {
		t.Fatalf("only %d loads have failed", failures)
	}
}

// failPage reports whether the request needed that many loads. The owner behind, if it is one, lacks a field.
func failPage(t *testing.T, request []string, at, failing, behind, load int) bool {
	t.Helper()
	x := newCluster(t)
	x.expect(x.do(a, op("hset", "f1", "old", "f2", "old", "f3", "old")), wire.OK)
	before, clock := x.stores[behind].rows["k"], x.stores[behind].replica.Clock.Clone()
	x.expect(x.do(b, op("hset", "f4", "old")), wire.OK)
	if behind != a {
		x.stores[behind].rows["k"], x.stores[behind].replica.Clock = before, clock
	}
	x.stores[failing].failIn = load
	id := x.begin(at, op(request[0], request[1:]...))
	x.wait(3000)
	place := fmt.Sprintf("%v at %d, load %d fails on %d, %d is behind", request, at, load, failing, behind)
	r, ended := x.done[id]
	if !ended || x.machines[at].Pending()+x.machines[a].Pending() > 0 {
		t.Fatalf("%s: the operation does not end", place)
	}
	if request[0] == "hget" && r.Status == wire.OK && string(r.Value) != "old" {
		t.Fatalf("%s: the reply is %q", place, r.Value)
	}
	for i, s := range x.stores[:3] {
		text := string(s.rows["k"].Append(nil))
		if !strings.Contains(text, "f3") || i != behind && !strings.Contains(text, "f4") {
			t.Fatalf("%s: owner %d holds %q", place, i, text)
		}
		if wrote := strings.Contains(text, "new") || !strings.Contains(text, "f2"); wrote && r.Status == wire.Failed {
			t.Fatalf("%s: %q, although owner %d holds %q", place, r.Err, i, text)
		}
	}
	return x.stores[failing].corrupted["k"]
}
