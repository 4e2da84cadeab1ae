package types

import (
	"fmt"
	"math/rand"
	"strings"
	"testing"
)

const (
	renameSource = "rename {k}source k"
	copySource   = "copy {k}source k replace"
)

// The source's elements name the left side's actor, which writes the destination at the same time.
func TestAStreamThatReplacesAKeyMergesWithConcurrentWrites(t *testing.T) {
	const create = "xgroup|create k g 0 mkstream"
	for _, x := range []struct{ left, look, want string }{
		{create, readNew, "[k:[[16-0 [f moved]]]]"},
		{create, "xadd k 16-0 f v", errStreamOld},
		{create, "xinfo|stream k", "last-generated-id:16-0 max-deleted-entry-id:0-0 entries-added:1 "},
		{create, "xdel k 16-0", "1"},
		{"xadd k 5-0 f v", "xadd k 6-0 f v", errStreamOld},
		{"xadd k 20-0 f v", "xadd k 17-0 f v", errStreamOld},
		{"xadd k 20-0 f v", "xinfo|stream k", "entries-added:2 "},
		{renameSource, "xlen k", "1"},
		{renameSource, "xinfo|stream k", "entries-added:1 "},
		{"xadd {k}source 17-0 f v; " + renameSource, "xinfo|stream k", "entries-added:2 "},
	} {
		for _, replace := range []string{renameSource, copySource} {
			for _, large := range []bool{false, true} {
				for _, leftIsLater := range []bool{false, true} {
					a, b := sides(t)
					a.large, b.large = large, large
					a.say("xadd {k}source 16-0 f moved")
					meet("{k}source", a, b)
					a.now += 10
					b.now += 20
					if leftIsLater {
						a.now += 20
					}
					a.say(x.left)
					b.say(replace)
					meet("k", a, b)
					if got := b.say(x.look); !strings.Contains(got, x.want) {
						t.Errorf("%q beside %q, large %v: %s: %s, want %s", x.left, replace, large, x.look, got, x.want)
					}
				}
			}
		}
	}
}

// Whichever streams were copied over it on either side, a stream's metadata accounts for all its entries.
func TestMergedCopiesOfStreamsKeepEveryEntryReachable(t *testing.T) {
	for seed := range int64(300) {
		r := rand.New(rand.NewSource(seed))
		x := newSealing(t, true, seed%2 == 0)
		for id := range 80 {
			s := x.owners[r.Intn(2)]
			s.now++
			switch r.Intn(12) {
			case 0:
				s.say(copySource)
			case 1:
				s.say("rename k {k}source")
				meet("{k}source", x.owners[0], x.owners[1])
			case 2:
				meet("k", x.owners[0], x.owners[1])
				checkEntriesAreReachable(t, seed, s)
				checkEntriesAreReachable(t, seed, restoredFromBackup(t, s))
			case 3, 4, 5:
				x.restart(r.Intn(2))
			case 6:
				meet("k", x.owners[0], x.owners[1])
				s.settled = min(x.owners[0].r.ActorID, x.owners[1].r.ActorID)
			default:
				s.say(fmt.Sprint("xadd k ", id+1, " f v"))
			}
		}
	}
}

func TestAMergeKeepsTheFoldedEntriesOfAStreamWithALowerHorizon(t *testing.T) {
	x := newSealing(t, true, false)
	a, b := x.owners[0], x.owners[1]
	x.age(5, "xadd k 9-* f old")
	a.say("xadd k 9-* f old; rename k {k}source")
	meet("{k}source", a, b)
	x.age(5, "xadd k 1-* f new")
	a.say("xadd k 1-* f new")
	b.say(renameSource)
	meet("k", a, b)
	if got := b.say("xdel k 9-0"); got != "1" {
		t.Errorf("XDEL of the oldest renamed entry: %s", got)
	}
	checkEntriesAreReachable(t, 0, a)
}

// restoredFromBackup returns a new store with the key k of another.
func restoredFromBackup(t *testing.T, from *store) *store {
	t.Helper()
	to := newStore(t)
	to.now = from.now
	if from.say("exists k") == "0" {
		return to
	}
	saved, err := SaveRow(nil, from.rows["k"], from.now)
	if err != nil {
		t.Fatal(err)
	}
	if got := to.do("vrestore", "k", string(saved)); got != "OK" {
		t.Fatal(got)
	}
	return to
}

func checkEntriesAreReachable(t *testing.T, seed int64, owner *store) {
	t.Helper()
	c := Call{Rules: &Rules{}, Snapshot: Snapshot{Row: owner.rows["k"], Now: owner.now}}
	s, _ := c.stream(false)
	g := &group{s: s}
	g.begin(streamID{}, 0)
	if got := len(g.fresh(1000)); got != s.length() || s.added() < uint64(got) {
		t.Fatalf("seed %d: a new group gets %d of %d entries, and %d were added", seed, got, s.length(), s.added())
	}
	for x := range s.between(streamID{}, lastStreamID, false) {
		if x.id.compare(s.last) > 0 || len(s.find(x.id)) == 0 {
			t.Fatalf("seed %d: entry %s is not found, or is above %s", seed, x.id.text(), s.last.text())
		}
	}
}
