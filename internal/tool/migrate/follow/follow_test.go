package follow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/test/bubble"
	"shoal/test/golden"
)

func TestEarlierStateFilesOpen(t *testing.T) {
	want := state{
		Format: firstFormat, ID: "id", Source: "a:1", Mapping: "0=1", Scan: true,
		Claims: map[int]bool{1: true, 2: false}, Broken: "why", Phase: verified, Streams: []streamState{{
			shard: shard{"b:1", [][2]int{{0, 9}}}, Generation: 2, History: "h", Loaded: true,
			Applied: rewrite.Position{Offset: 77, DB: 3},
		}},
	}
	second := want
	second.Format, second.Match, second.Unslotted = secondFormat, []string{"a*"}, true
	file := golden.Open(t, "testdata/state")
	for name, want := range map[string]state{"state": want, "second format": second} {
		today, _ := json.Marshal(want)
		for _, form := range file.Forms(name, today) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, stateFile), form, 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := readState(dir); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, %v", form, got, err)
			}
		}
	}
}

func TestShardsOf(t *testing.T) {
	at := func(first, last int, addr string) redis.ClusterSlot {
		return redis.ClusterSlot{Start: first, End: last, Nodes: []redis.ClusterNode{{Addr: addr}, {Addr: "replica:1"}}}
	}
	ranges := []redis.ClusterSlot{at(10, 19, ":2"), at(20, 16383, "a:1"), at(0, 9, "a:1")}
	if got := fmt.Sprint(shardsOf(ranges, "b:1")); got != "[{a:1 [[0 9] [20 16383]]} {b:2 [[10 19]]}] <nil>" {
		t.Errorf("got %s", got)
	}
	if _, err := shardsOf(ranges[:2], "b:1"); err == nil {
		t.Error("a cluster with unserved slots is accepted")
	}
}

func TestLagIsTheAgeOfTheOldestMissingByte(t *testing.T) {
	var l lag
	l.setApplied("h", 100)
	for second := range int64(5) {
		l.sample(time.Unix(second, 0), 100+50*second)
	}
	l.setApplied("h", 160)
	if bytes, age := l.behind(time.Unix(5, 0)); bytes != 140 || age != 3*time.Second {
		t.Errorf("the lag is %d bytes and %v", bytes, age)
	}
	if !l.has("h", 160) || l.has("h", 161) || l.has("other", 1) {
		t.Error("has ignores the offset or the history")
	}
}

// scripted is a feed and a comparer. Each round is a text such as "ab c": the keys a and b have changed, and c differs.
type scripted struct {
	feed
	changes *changes
	rounds  []string
	current string
	read    []string // the keys of each comparison
}

func (s *scripted) catchUp(context.Context) error {
	s.current = s.rounds[0]
	if len(s.rounds) > 1 {
		s.rounds = s.rounds[1:]
	}
	changed, _, _ := strings.Cut(s.current, " ")
	for _, name := range []byte(changed) {
		s.changes.add(0, []byte{name})
	}
	return nil
}

func (s *scripted) differing(report func(compare.Difference)) {
	_, names, _ := strings.Cut(s.current, " ")
	for _, name := range names {
		report(compare.Difference{Key: compare.Key{Name: string(name)}, Reason: "differs"})
	}
}

func (s *scripted) all(_ context.Context, report func(compare.Difference)) (int64, error) {
	s.read = append(s.read, "all")
	s.differing(report)
	return 1, nil
}

func (s *scripted) some(_ context.Context, keys []compare.Key, report func(compare.Difference)) error {
	s.read = append(s.read, fmt.Sprint(len(keys)))
	s.differing(report)
	return nil
}

func (s *scripted) mayMissChanges() bool { return false }

func (s *scripted) recopy(_ context.Context, keys []compare.Key) error {
	s.read = append(s.read, fmt.Sprint("copy:", len(keys)))
	return nil
}

func (s *scripted) libraries(context.Context) error { return nil }

func (s *scripted) settle(context.Context) error {
	s.read = append(s.read, "settle")
	return nil
}

func TestCutoverDistinguishesChangingKeysFromDifferentOnes(t *testing.T) {
	for script, want := range map[string]string{
		"":                 "all settle <nil>",
		" a,ab b,c b,b":    "all 2 2 1 settle <nil>",
		" a, a,a a, a,":    "all 1 1 1 1 settle <nil>",
		" a, a, a,":        "all 1 1 copy:1 1 settle <nil>",
		" ab,b ab, ab":     `all 2 2 copy:1 2 copy:1 2 2 the target differs from the source (keys: 1): key "a"`,
		" a,a a,a a,a a,b": "all 1 1 1 2 settle <nil>",
		"a a":              "all" + strings.Repeat(" 1", maxFrozenRounds) + " the source is still changing",
	} {
		bubble.Test(t, func(t *testing.T) {
			s := &scripted{changes: &changes{}, rounds: strings.Split(script, ",")}
			c := cutover{
				source: &source{}, feed: s, comparer: s, changes: s.changes, display: &display{out: io.Discard},
				request: func() Finish { return Frozen }, recopy: s.recopy, settle: s.settle,
			}
			err := c.verify(t.Context())
			got := strings.Join(append(s.read, strings.Fields(fmt.Sprint(err))...), " ")
			if !strings.HasPrefix(got, want) {
				t.Errorf("%q: got %s, want %s", script, got, want)
			}
		})
	}
}

func TestACutoverSaysWhyTheClusterDoesNotSettle(t *testing.T) {
	for want, settle := range map[string]func(context.Context) error{
		"some nodes lack the last writes after 15s": func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		},
		"NOPERM": func(context.Context) error { return errors.New("NOPERM") },
	} {
		bubble.Test(t, func(t *testing.T) {
			c := cutover{comparer: &scripted{}, settle: settle}
			if err := c.conclude(t.Context()); err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}

func TestWriteCounts(t *testing.T) {
	const changes, saves, twice = "rdb_changes_since_last_save", "rdb_saves", "calls=2,usec=9,rejected_calls=0"
	before := info{
		changes: "5", "run_id": "a", saves: "1", "rdb_bgsave_in_progress": "1", "cmdstat_set": "calls=1,",
		"blocked_clients": "2",
	}
	for _, c := range []struct {
		changed info
		want    error
	}{
		{info{}, nil},
		{info{changes: "6"}, errWritten},
		{info{"cmdstat_set": twice}, nil},
		{info{changes: "7", "expired_subkeys": "1"}, nil},
		{info{changes: "6", "cmdstat_pfcount": twice}, nil},
		{info{"run_id": "b"}, errReplaced},
		{info{saves: "2", changes: "0", "cmdstat_get": twice, "cmdstat_brpop": twice}, nil},
		{info{saves: "2", "cmdstat_brpop": twice, "cmdstat_xreadgroup": "calls=1,"}, errWritten},
		{info{saves: "2", "cmdstat_set": twice}, errWritten},
		{info{"rdb_bgsave_in_progress": "0", "cmdstat_flushall": twice}, errWritten},
		{info{changes: "4", "cmdstat_set": twice}, errWritten},
	} {
		now := maps.Clone(before)
		maps.Copy(now, c.changed)
		if err := writeCountsOf(now).since(writeCountsOf(before)); !errors.Is(err, c.want) {
			t.Errorf("%v: got %v, want %v", c.changed, err, c.want)
		}
	}
}
