package load

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"shoal/internal/tool/migrate/rewrite"
	"shoal/ring"
)

func TestDatabases(t *testing.T) {
	var d Databases
	if err := d.Set("0=1,20=0"); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(d.Target(0), d.Target(1), d.Target(2), d.Target(20), d.Target(21)); got != "1 16 2 0 21" {
		t.Errorf("targets: %s", got)
	}
	for _, text := range []string{"3", "a=1", "-1=2", "3=16", "0=2", "3=1"} {
		if d.Set(text) == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// snapshotOf returns an RDB file without a checksum.
func snapshotOf(content string) string { return "REDIS0004" + content + "\xff" }

func writeFiles(t *testing.T, files map[string]string) (dir string) {
	dir = t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if at := time.Unix(2000, 0); os.Chtimes(path, at, at) != nil {
			t.Fatal("cannot set the time of", path)
		}
	}
	return dir
}

const twoFiles = "file base.rdb seq 1 type b\nfile 1.aof seq 1 type i\n"

func TestLocate(t *testing.T) {
	earlier, later := snapshotOf("\xfa\x05ctime\x041999"), snapshotOf("\xfa\x05ctime\x042001")
	const base, incr = "file a.2.base.rdb seq 2 type b\n", "file a.2.incr.aof seq 2 type i\n"
	const undecided = "do not show whether"
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"dump.rdb": "", "temp-7.rdb": "", "redis.log": ""}, "[/dump.rdb]"},
		{map[string]string{"m.manifest": twoFiles, "base.rdb": "", "1.aof": ""}, "[/base.rdb /1.aof]"},
		{map[string]string{"d/m.manifest": twoFiles, "d/base.rdb": later, "dump.rdb": earlier}, "[/d/base.rdb /d/1"},
		{map[string]string{"d/m.manifest": twoFiles, "d/1.aof": "", "later.rdb": later}, "[/later.rdb]"},
		{map[string]string{"d/m.manifest": twoFiles, "d/base.rdb": "", "d/1.aof": "", "dump.rdb": earlier}, undecided},
		{map[string]string{"appendonly.aof": "", "dump.rdb": earlier}, undecided},
		{map[string]string{"appendonly.aof": "", "dump.rdb": snapshotOf("")}, undecided},
		{map[string]string{"a.rdb": "", "b.rdb.gz": ""}, "[/a.rdb /b.rdb.gz] true"},
		{map[string]string{"a.aof": "", "b.aof": ""}, "sets: name one of /a.aof, /b.aof"},
		{map[string]string{"d/a.1.base.rdb": "", "d/a.1.incr.aof": "x", "dump.rdb": ""}, "/d lacks its manifest"},
		{map[string]string{"a.1.base.rdb": "", "a.1.incr.aof": "x"}, "restore a.manifest"},
		{map[string]string{"d/a.manifest": base, "d/a.2.incr.aof": "x", "dump.rdb": later}, "seq 2 type i"},
		{map[string]string{"a.manifest": base + incr, "a.3.incr.aof": "x"}, "does not list a.3.incr.aof"},
		{map[string]string{"a.manifest": incr, "a.2.base.rdb": "x"}, "a.2.base.rdb seq 2 type b"},
		{map[string]string{"a.manifest": base + incr, "a.1.incr.aof": "x", "a.3.incr.aof": ""}, "} <nil>"},
		{map[string]string{"dump.rdb": earlier, "cache.db": later}, "/cache.db may be newer than /dump.rdb"},
		{map[string]string{"d/m.manifest": twoFiles, "d/base.rdb": earlier, "dump.rdb.6380": later}, "may be newer"},
		{map[string]string{"dump.rdb": later, "dump.rdb.old": earlier, "copy": later}, "[/dump.rdb] false } <nil>"},
		{map[string]string{"notes": ""}, "holds no .rdb file"},
	} {
		dir := writeFiles(t, c.files)
		if got := strings.ReplaceAll(fmt.Sprint(locate(dir)), dir, ""); !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAManifestMustAccountForEveryIncrFile(t *testing.T) {
	line := func(kind string, seq int) string {
		if kind == "b" {
			return fmt.Sprintf("file a.%d.base.rdb seq %[1]d type b\n", seq)
		}
		return fmt.Sprintf("file a.%d.incr.aof seq %[1]d type %s\n", seq, kind)
	}
	for _, c := range []struct{ name, manifest, present, want string }{
		{"earlier", line("b", 2) + line("i", 3), "a.2.incr.aof", "its data is not imported"},
		{"between", line("b", 2) + line("i", 2) + line("i", 4), "a.3.incr.aof", "does not list a.3.incr.aof"},
		{"no base", line("i", 2), "a.1.incr.aof", "does not list a.1.incr.aof"},
		{"numbers apart", line("b", 5) + line("i", 2), "a.1.incr.aof", "does not list a.1.incr.aof"},
		{"gap", line("b", 2) + line("i", 2) + line("i", 4), "a.2.incr.aof", "no incr file with seq 3"},
		{"lost base", line("i", 2), "a.2.incr.aof", "lists no base file"},
		{"no base yet", line("i", 1), "a.1.incr.aof", "<nil>"},
		{"compressed copy", line("b", 2) + line("i", 2), "a.2.incr.aof.gz", "<nil>"},
		{"history", line("b", 2) + line("h", 2) + line("i", 3), "a.2.incr.aof", "<nil>"},
		{"of an older base", line("b", 2) + line("i", 3), "a.1.incr.aof", "<nil>"},
		{"failed rewrite", line("b", 2) + line("i", 2) + line("i", 3), "a.2.incr.aof", "<nil>"},
	} {
		_, err := locate(writeFiles(t, map[string]string{"a.manifest": c.manifest, c.present: "x"}))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
}

func TestALogThatKeptItsTimesWinsOverAnOlderSnapshot(t *testing.T) {
	dir := writeFiles(t, map[string]string{
		"d/m.manifest": twoFiles, "d/base.rdb": "", "d/1.aof": "", "dump.rdb": snapshotOf("\xfa\x05ctime\x042001"),
	})
	if at := time.Unix(2002, 0); os.Chtimes(filepath.Join(dir, "d/1.aof"), at, at) != nil {
		t.Fatal("cannot set the time")
	}
	if got, err := locate(dir); err != nil || len(got.paths) != 2 {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestALogThatCannotBeListedIsNotPassedOver(t *testing.T) {
	dir := writeFiles(t, map[string]string{"dump.rdb": snapshotOf("")})
	if err := os.Symlink("unmounted", filepath.Join(dir, "appendonlydir")); err != nil {
		t.Fatal(err)
	}
	if got, err := locate(dir); !strings.Contains(fmt.Sprint(err), "appendonlydir") {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestOnlyAnUnlikelyGapSuggestsAMissingShard(t *testing.T) {
	for _, c := range []struct {
		keys, below int
		want        bool
	}{
		{0, 0, false}, {1, 10, false}, {10, 11000, false}, {100, 11000, true}, {100, 16384, false},
		{90000, 16000, true},
	} {
		var slots slotSet
		for i := 0; c.keys > 0; i++ {
			if slot := ring.SlotOf(fmt.Append(nil, "key:", i)); int(slot) < c.below {
				slots.add(slot)
				c.keys--
			}
		}
		if first, last, found := slots.gap(); found != c.want {
			t.Errorf("%d slots below %d: the gap from %d to %d counts: %v", slots.count(), c.below, first, last, found)
		}
	}
}

func TestCheck(t *testing.T) {
	const set, swap = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n", "*3\r\n$6\r\nSWAPDB\r\n$1\r\n0\r\n$1\r\n1\r\n"
	const expired = "\xfd\x01\x00\x00\x00\x00\x01e\x01v"
	for _, c := range []struct {
		files   map[string]string
		options Options
		want    string
	}{
		{map[string]string{"a.rdb": snapshotOf(expired + "\x02\x05empty\x00")}, Options{}, "0 keys\n  already"},
		{map[string]string{"a.rdb": snapshotOf("") + "mark"}, Options{}, "4 bytes after the checksum are ignored"},
		{map[string]string{"a.rdb": ""}, Options{}, "a.rdb: at offset 0: the file is truncated"},
		{map[string]string{"a.aof": snapshotOf("\xfa\x08aof-base\x011"+expired) + set}, Options{}, "1 key, 1 command"},
		{map[string]string{"a.aof": set + set[:9]}, Options{}, "its last 9 bytes, from offset 27, are left out"},
		{map[string]string{"a.aof": swap}, Options{}, "cannot apply SWAPDB"},
		{
			map[string]string{"m.manifest": twoFiles, "base.rdb": snapshotOf("") + set[:9], "1.aof": set}, Options{},
			"base.rdb: at offset 10: the file is truncated, although another follows it",
		},
		{
			map[string]string{"a.rdb": snapshotOf("\x00\x01k\x03abc")}, Options{Limits: Limits{Argument: 2}},
			`key "k" in database 0: it has a value of 3 B, ` +
				`and proto-max-bulk-len and client-query-buffer-limit allow 2 B`,
		},
		{
			map[string]string{"a.rdb": snapshotOf("\x01\x01k\x02\x01a\x01b")},
			Options{Limits: Limits{Key: 1}, Skip: Classes{Oversized}}, "0 keys\n  skipped oversized: 1",
		},
		{
			map[string]string{"a.rdb": snapshotOf("\xfe\x11" + strings.Repeat("\x00\x01k\x01v", 12))}, Options{},
			"--db 17=N\n  and 2 more like these\nTo import without that, add --skip extra-databases",
		},
	} {
		files, err := Open(writeFiles(t, c.files))
		if err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		c.options.AllowEmpty = true
		report, err := files.Check(t.Context(), c.options)
		files.Close()
		if err == nil {
			fmt.Fprintln(&got, report.Summary())
			report.WriteDetails(&got)
			err = report.Err()
		}
		fmt.Fprint(&got, err)
		if !strings.Contains(got.String(), c.want) {
			t.Errorf("got %s\nwant %s", &got, c.want)
		}
	}
}

func TestALogLeavesNoPartOfAnOversizedKey(t *testing.T) {
	const push, remove = "*3\r\n$5\r\nRPUSH\r\n$1\r\nk\r\n$1\r\nc\r\n", "*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n"
	const expire = "*3\r\n$9\r\nPEXPIREAT\r\n$1\r\nk\r\n$1\r\n9\r\n"
	base := snapshotOf("\xfa\x08aof-base\x011\x01\x01k\x02\x01a\x01b")
	for log, want := range map[string]string{
		push: `cannot apply RPUSH to key "k"`, expire + push: "cannot apply RPUSH", remove + push: "<nil>",
		expire: "<nil>",
	} {
		files, err := Open(writeFiles(t, map[string]string{"a.aof": base + log}))
		if err != nil {
			t.Fatal(err)
		}
		report, err := files.Check(t.Context(), Options{Limits: Limits{Key: 1}, Skip: Classes{Oversized}})
		files.Close()
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(report.Err()); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", log, got, want)
		}
	}
}

func TestCommandsFromAPipeMayBeAPartOfALog(t *testing.T) {
	dir := writeFiles(t, map[string]string{"input": "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n"})
	files, err := OpenStream(filepath.Join(dir, "input"), "standard input")
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	for _, partial := range []bool{false, true} {
		if _, err := files.Check(t.Context(), Options{Partial: partial}); (err == nil) != partial {
			t.Errorf("with Partial %v: %v", partial, err)
		}
	}
}

func TestShardsThatAreAloneOrOldNeedAFlag(t *testing.T) {
	var dump, log string
	for i := range 300 {
		if key := fmt.Sprintf("key:%03d", i); ring.SlotOf([]byte(key)) < ring.Slots/3 {
			dump += "\x00\x07" + key + "\x01v"
			log += "*3\r\n$3\r\nSET\r\n$7\r\n" + key + "\r\n$1\r\nv\r\n"
		}
	}
	takenAt := func(unix, key string) string {
		return snapshotOf("\xfa\x05ctime\x04" + unix + "\x00\x01" + key + "\x01v")
	}
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"a.rdb": snapshotOf(dump)}, "seems to be one shard"},
		{map[string]string{"a.aof": log}, "seems to be one shard"},
		{map[string]string{"a.rdb": takenAt("9000", "a"), "b.rdb": takenAt("1000", "b")}, "b.rdb was taken at"},
		{map[string]string{"a.rdb": takenAt("9000", "a"), "b.rdb": takenAt("8000", "b")}, "<nil>"},
	} {
		files, err := Open(writeFiles(t, c.files))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := files.Check(t.Context(), Options{}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
		if _, err := files.Check(t.Context(), Options{Partial: true}); err != nil {
			t.Errorf("with Partial: %v", err)
		}
		files.Close()
	}
}

func TestTheAdviceAfterAFailureFitsTheImport(t *testing.T) {
	failure := errors.New("cause")
	plain, flushing, snapshot := newReport(), newReport(), newReport()
	flushing.flushes[rewrite.Flush{All: true}] = true
	snapshot.Bytes = 1
	for planned, want := range map[*Report]string{
		plain:    "The import is incomplete. To start again, repeat",
		flushing: "To start again, delete the keys that it has written",
		snapshot: "its snapshot may have overwritten keys",
	} {
		if err := withAdvice(failure, Options{Replace: true}, planned); !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, want %q", err, want)
		}
	}
	if err := withAdvice(cleanupError{failure}, Options{}, plain); err.Error() != "cause" {
		t.Errorf("a log that is fully applied gets the advice %q", err)
	}
}
