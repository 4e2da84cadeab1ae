package backup

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/snapshot"
	"shoal/internal/types"
)

func TestRestoreSelects(t *testing.T) {
	for want, selection := range map[string]Selection{
		"/a /b /c 3/a": {},
		"/a /c 3/a":    {Patterns: []string{"a*", "[c-d]"}},
		"/a":           {Databases: map[int]int{3: 0}},
		"5/b":          {Databases: map[int]int{0: 5, 3: 3}, Patterns: []string{"b"}},
	} {
		f := newFakeCluster(t)
		report, err := f.restore(f.newBackup(), RestoreOptions{Selection: selection})
		must(t, err)
		f.mu.Lock()
		got := slices.Sorted(maps.Keys(f.keys))
		f.mu.Unlock()
		if strings.Join(got, " ") != want || report.Keys.Restored != int64(len(got)) {
			t.Errorf("%+v restores %v and reports %d keys, want %s", selection, got, report.Keys.Restored, want)
		}
	}
}

func TestRestoreRepeatsAnUnclearWriteOnlyAfterTheClusterHasSettled(t *testing.T) {
	const write, settle = "VRESTORE c", "IMPORT SETTLE"
	for _, x := range []struct {
		write, settle []string
		calls         []string
		found         int64
		err           string
	}{
		{write: []string{"NOREPLICAS no"}, calls: []string{write, write}},
		{write: []string{"UNCERTAIN"}, calls: []string{write, settle, write}, found: 1},
		{write: []string{hangUp}, settle: []string{"TIMEOUT"}, calls: []string{write, settle, settle, write}, found: 1},
		{write: []string{"UNCERTAIN"}, settle: []string{"TIMEOUT", "TIMEOUT"}, calls: []string{write, settle, settle},
			err: "only when all nodes are up"},
		{write: []string{"OOM no"}, calls: []string{write}, err: `key "c" of database 0: OOM`},
	} {
		f := newFakeCluster(t)
		b := f.newBackup()
		f.plan(map[string][]string{write: x.write, settle: x.settle})
		report, err := f.restore(b, RestoreOptions{Selection: Selection{Patterns: []string{"c"}}})
		if got := f.called(write, settle); got != strings.Join(x.calls, ", ") {
			t.Errorf("after %v the calls are %s, want %v", x.write, got, x.calls)
		}
		if x.err != "" {
			wantError(t, err, x.err)
		} else if err != nil || report.Keys.Restored != 1 || report.Found != x.found {
			t.Errorf("after %v: %+v, %v", x.write, report, err)
		}
	}
}

func TestAnOversizedKeyDoesNotStopTheRestore(t *testing.T) {
	const tooLarge = "ERR the values of the key would total 9 bytes, and the limit is 8: write less"
	for _, refusal := range []string{tooLarge, types.ErrKeyTooLong} {
		f := newFakeCluster(t)
		b := f.newBackup()
		f.plan(map[string][]string{"VRESTORE b": {refusal}})
		report, err := f.restore(b, RestoreOptions{})
		if err != nil || report.Keys.Restored != 3 || report.Checked.Missing.Keys != 0 || len(report.Skipped) != 1 {
			t.Fatalf("got %+v, %v", report, err)
		}
		wantError(t, report.Skipped[0], `key "b" of database 0, which is too large`)
	}
}

func TestOnlyAKeyThatShouldStillExistIsAbsent(t *testing.T) {
	var absent absentCounter
	for name, expiry := range map[string]int64{"expired": 2, "lasting": 1 << 50} {
		version := causal.Version{Kind: causal.KindString, Expiry: expiry, Dot: causal.Dot{Actor: 1, Seq: 1}}
		row, err := types.SaveRow(nil, causal.Row{Versions: []causal.Version{version}}, 1)
		must(t, err)
		absent.add([]snapshot.Entry{{Key: []byte(name), Row: row}})
	}
	if absent.total.Keys != 1 || string(absent.total.Example) != "lasting" {
		t.Errorf("got %+v", absent.total)
	}
}

func TestRestoreIntoAStrongDatabase(t *testing.T) {
	f := newFakeCluster(t)
	siblings := []causal.Version{
		{Kind: causal.KindString, Payload: []byte("x"), Dot: causal.Dot{Actor: 1, Seq: 1}},
		{Kind: causal.KindString, Payload: []byte("y"), Dot: causal.Dot{Actor: 2, Seq: 1}},
	}
	row, err := types.SaveRow(nil, causal.Row{Versions: siblings}, 1)
	must(t, err)
	f.partitions[1], f.strong = []snapshot.Entry{{Key: []byte("d"), Row: row}}, []int{3, 4}
	b := f.newBackup()
	f.strong = []int{0}
	f.plan(map[string][]string{"VRESTORE c": {"UNCERTAIN"}})
	report, err := f.restore(b, RestoreOptions{})
	if calls := f.called("IMPORT"); err != nil || calls != "" || report.Collapsed != 1 {
		t.Errorf("the calls are %q, and the result is %+v, %v", calls, report, err)
	}
	for want, databases := range map[string]map[int]int{"[3]": nil, "[5]": {3: 5}, "[]": {3: 0, 0: 1}} {
		if got := fmt.Sprint(Selection{Databases: databases}.Weakened(b, f.connect())); got != want {
			t.Errorf("with %v, the weakened databases are %s, want %s", databases, got, want)
		}
	}
}

func TestRestoreDoesNotCountWritesOfAFailedLogin(t *testing.T) {
	f := newFakeCluster(t)
	b := f.newBackup()
	f.plan(map[string][]string{"SELECT 3": slices.Repeat([]string{"NOPERM no"}, 10)})
	report, err := f.restore(b, RestoreOptions{Selection: Selection{Databases: map[int]int{3: 3}}})
	wantError(t, err, "NOPERM")
	if report.Keys.Restored != 0 {
		t.Errorf("got %+v", report)
	}
}

func TestACorruptFileStopsTheRestoreBeforeAnyWrite(t *testing.T) {
	f := newFakeCluster(t)
	b := f.newBackup()
	name := filepath.Join(b.String(), partitionFile(2))
	content := readFile(t, name)
	content[len(content)-1]++
	must(t, os.WriteFile(name, content, 0o600))
	_, err := f.restore(b, RestoreOptions{})
	wantError(t, err, name+" is corrupt")
	if f.called("VRESTORE") != "" {
		t.Errorf("it has written %s", f.called("VRESTORE"))
	}
	report, err := f.restore(b, RestoreOptions{SkipCorrupt: true})
	if err != nil || report.Keys.Restored != 3 || len(report.Skipped) != 1 || f.called("VRESTORE c") != "" {
		t.Errorf("got %+v, %v", report, err)
	}
}
