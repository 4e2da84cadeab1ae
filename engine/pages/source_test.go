package pages

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"shoal/engine/format"
)

func emptyShelf() *shelf { return &shelf{sources: map[format.PageSet]weak.Pointer[source]{}} }

func sourceCount(s *shelf) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sources)
}

// Every write to a paged row makes a version, so the shelf would otherwise grow with the number of writes.
func TestAShelfKeepsOnlyTheSourcesInUse(t *testing.T) {
	s := emptyShelf()
	used := s.sourceOf(format.PageSet{ID: 1})
	for version := range uint64(100) {
		s.sourceOf(format.PageSet{ID: 2, Version: version})
	}
	// Cleanups run on a goroutine of the runtime, some time after a collection.
	for deadline := time.Now().Add(20 * time.Second); sourceCount(s) > 1; runtime.GC() {
		if time.Now().After(deadline) {
			t.Fatalf("the shelf has %d sources, of which one is in use", sourceCount(s))
		}
	}
	if s.sourceOf(used.set) != used {
		t.Error("a version in use got a second source")
	}
}

// Rows that read through a forgotten source would not be frozen before their pages are deleted.
func TestALateCleanupKeepsTheNewSourceOfAVersion(t *testing.T) {
	s := emptyShelf()
	set := format.PageSet{ID: 1}
	current := s.sourceOf(set)
	s.forget(set, weak.Make(&source{shelf: s, set: set}))
	if s.sourceOf(set) != current {
		t.Error("the cleanup of an earlier source removed the current one")
	}
}
