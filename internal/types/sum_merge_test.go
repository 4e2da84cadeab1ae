package types

import (
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"
)

const day = 24 * 60 * 60 * 1000

// summing is three owners that increment one element.
type summing struct {
	*owners
	read, remove string
	actors       causal.Actor
}

func forEachSum(t *testing.T, run func(s *summing)) {
	for _, x := range []struct{ write, read, remove string }{
		{"hincrby k f 1", "hget k f", "hdel k f"},
		{"hincrbyfloat k f 1", "hget k f", "hdel k f"},
		{"zincrby k 1 f", "zscore k f", "zrem k f"},
	} {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, large %v", strings.Fields(x.write)[0], large), func(t *testing.T) {
				s := &summing{owners: &owners{t: t, write: x.write}, read: x.read, remove: x.remove}
				for i := range s.stores {
					s.stores[i] = newStore(t)
					s.stores[i].large = large
					s.restart(i)
				}
				run(s)
			})
		}
	}
}

func (s *summing) restart(owner int) {
	s.actors++
	s.stores[owner].r.ActorID, s.stores[owner].r.Seq = s.actors, 0
}

func (s *summing) send(from, to int) { s.stores[to].receive(s.stores[from].rows["k"].Flat()) }

// shows merges the owners' rows, and requires all of them to read the number.
func (s *summing) shows(want int) {
	s.t.Helper()
	s.mergeInEveryOrder()
	s.meet()
	for i, owner := range s.stores {
		if got := strings.Trim(owner.say(s.read), `"`); got != fmt.Sprint(want) {
			s.t.Fatalf("owner %d reads %s instead of %d", i, got, want)
		}
	}
}

// takesAtMost limits the size of the first owner's versions.
func (s *summing) takesAtMost(bytes int) {
	s.t.Helper()
	for _, v := range s.stores[0].rows["k"].Flat().Versions {
		if len(v.Payload) > bytes {
			s.t.Fatalf("a version takes %d bytes after %d increments", len(v.Payload), s.writes)
		}
	}
}

func TestCoordinatorsThatKeepMergingLoseNoIncrement(t *testing.T) {
	for _, level := range []ring.Level{ring.Level2, ring.Level3} {
		forEachSum(t, func(s *summing) {
			for _, owner := range s.stores {
				owner.call.Rules.Level = level
			}
			for range 40 {
				s.play("a write; b write; c write")
				s.shows(s.writes)
			}
			s.takesAtMost(120)
		})
	}
}

// Owners increment, restart and exchange rows at random. Each increment reaches all owners within a day.
func TestIncrementsAddUpAcrossRestarts(t *testing.T) {
	forEachSum(t, func(s *summing) {
		r := rand.New(rand.NewSource(1))
		for range 40 {
			for range 20 {
				switch owner, x := r.Intn(3), r.Intn(10); {
				case x < 5:
					s.play(string(rune('a'+owner)) + " write")
				case x < 9:
					s.send(owner, r.Intn(3))
				default:
					s.restart(owner)
				}
				s.wait(r.Int63n(day / 20))
			}
			s.shows(s.writes)
			s.takesAtMost(900)
		}
	})
}

// An owner that is cut off during many quick restarts of another still has its increments counted.
func TestIncrementsOutlastRestartsOnTheOtherSide(t *testing.T) {
	forEachSum(t, func(s *summing) {
		s.play(fmt.Sprintf("b write; meet; wait %d; b write; c write", 30*day))
		for range 100 {
			s.restart(0)
			s.play("a write")
		}
		s.shows(s.writes)
	})
}

// A running coordinator that has been idle increments just as another one folds its cell.
func TestAnIdleCoordinatorDoesNotAddToAFoldedCell(t *testing.T) {
	forEachSum(t, func(s *summing) {
		s.play("b write; meet")
		for range 12 {
			s.restart(0)
			s.play("a write; meet")
		}
		s.restart(0)
		s.play(fmt.Sprintf("wait %d; b write; a write", 3*day))
		s.shows(s.writes)
	})
}

// An owner returns after weeks, and writes the newest version without the cells that another has folded meanwhile.
func TestAStaleOwnerHidesNoFoldedIncrements(t *testing.T) {
	forEachSum(t, func(s *summing) {
		s.play("a write; meet")
		for range 20 {
			s.restart(0)
			s.play(fmt.Sprintf("wait %d; a write", day))
		}
		s.restart(1)
		s.play("b write")
		s.shows(s.writes)
	})
}

func TestSumsStayBoundedInARestartLoop(t *testing.T) {
	for _, level := range []ring.Level{ring.Level2, ring.Level3} {
		forEachSum(t, func(s *summing) {
			s.stores[0].call.Rules.Level = level
			for range 200 {
				s.restart(0)
				s.play("a write")
				s.takesAtMost(3000)
			}
			s.shows(s.writes)
		})
	}
}

// Earlier releases would count a folded cell again when they meet it in a concurrent version.
func TestNothingIsFoldedAtFeatureLevel2(t *testing.T) {
	forEachSum(t, func(s *summing) {
		a, size := s.stores[0], 0
		a.call.Rules.Level = ring.Level2
		for range 20 {
			s.restart(0)
			s.play(fmt.Sprintf("wait %d; a write", 3*day))
			before := size
			if size = len(a.rows["k"].Flat().Versions[0].Payload); size < before+16 {
				s.t.Fatalf("increment %d takes the version from %d to %d bytes", s.writes, before, size)
			}
		}
	})
}

// A removal leaves A with C's outdated copy of A's cell, while B has a later one. A's next increment must win over
// both. The two increments that only the removal and B had seen are gone.
func TestAnIncrementCountsAfterItsCellWasSetBack(t *testing.T) {
	forEachSum(t, func(s *summing) {
		s.play("a write; meet; c write; a write; a write")
		s.send(0, 1)
		s.play("b write; a " + s.remove)
		s.send(2, 0)
		s.play("a write")
		s.shows(4)
	})
}

// A stored version that has folded cells still merges with a concurrent one that has them.
func TestFoldedSumsOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/sums")
	forEachSum(t, func(s *summing) {
		for range 10 {
			s.restart(0)
			s.play("a write")
		}
		s.play(fmt.Sprintf("meet; wait %d; a write", 3*day))
		s.restart(1)
		s.stores[1].call.Rules.Level = ring.Level2
		s.play("b write")
		s.send(1, 0)
		a := s.stores[0]
		for _, form := range c.Forms(fmt.Sprint(s.write, ", large ", a.large), a.rows["k"].Append(nil)) {
			row, err := causal.DecodeRow(form)
			if err != nil {
				s.t.Fatal(err)
			}
			for _, owner := range s.stores { // their own versions have the same dots in today's form
				owner.rows["k"] = row.Flat()
			}
			s.shows(12)
			s.play("a write") // so that today's form meets the stored one
			s.send(0, 1)
			s.send(1, 0)
			s.shows(13)
		}
	})
}
