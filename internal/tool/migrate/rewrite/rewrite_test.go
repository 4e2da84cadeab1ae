package rewrite

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/ring"
)

func text(args [][]byte) string { return string(bytes.Join(args, []byte(" "))) }

func describe(writes []Write) (lines []string) {
	for _, w := range writes {
		lines = append(lines, fmt.Sprintf("%d:%s", w.DB, text(w.Args)))
	}
	return lines
}

var names = NewNames("s")

// translate describes the action of a command in a source database. Database 2 is mapped to 5, and a barrier's query
// gets the reply "7".
func translate(db int, command string, skip ...Class) string {
	t := Translator{Names: names, DB: db, Skip: skip, Map: func(db int) int {
		if db == 2 {
			return 5
		}
		return db
	}}
	a, err := t.Translate(words(command))
	var parts []string
	switch b := a.Barrier; {
	case err != nil:
		return err.Error()
	case b != nil:
		parts = append([]string{fmt.Sprintf("%d:%s into %d:%s", b.From, text(b.Query), b.DB, b.Key)},
			describe(b.Then([]byte("7")))...)
		parts = append(parts, "mark")
	case a.Flush != nil:
		return fmt.Sprintf("flush %+v", *a.Flush)
	case a.Global != nil:
		return text(a.Global)
	case a.Skipped != "":
		parts = []string{"skip " + string(a.Skipped)}
	}
	return strings.Join(append(parts, describe(a.Writes)...), "; ")
}

func TestTranslate(t *testing.T) {
	scratch := string(names.scratch(PlaceOf(0, []byte("a"))))
	for line := range strings.Lines(strings.TrimSpace(strings.ReplaceAll(`
		ping =>
		publish c m =>
		incr a => 0:incr a
		set a nx IFEQ nx GET PXAT 5 => 0:SET a nx PXAT 5
		set a 1 XX KEEPTTL => 0:SET a 1 KEEPTTL
		setnx a 1 => 0:SET a 1
		hsetnx h f 1 => 0:HSET h f 1
		HSETEX h KEEPTTL FIELDS 1 f 2.5 => 0:HSETEX h KEEPTTL FIELDS 1 f 2.5
		hgetdel h FIELDS 2 f g => 0:HDEL h f g
		delifeq a 1 => 0:DEL a
		unlink a b => 0:DEL a; 0:DEL b
		msetnx a 1 b 2 => 0:SET a 1; 0:SET b 2
		msetex 2 a 1 b 2 NX PXAT 5 => 0:SET a 1 PXAT 5; 0:SET b 2 PXAT 5
		mset a 1 b => cannot apply MSET to key "a": a key lacks its value
		smove a b m => 0:SADD b m; 0:SREM a m
		xadd x ACKED MAXLEN = 3 LIMIT 9 1-1 limit 2 => 0:xadd x ACKED MAXLEN = 3 1-1 limit 2
		xtrim x MINID = 3-0 LIMIT 9 => 0:xtrim x MINID = 3-0
		xgroup create x g 0 => 0:xgroup create x g 0
		renamenx {a}1 {a}2 => 0:RENAME {a}1 {a}2
		rename a b => 0:COPY a b REPLACE into 0:b; mark; 0:DEL a
		copy {a}1 {a}2 DB 0 => 0:COPY {a}1 {a}2 REPLACE
		copy a db db 2 => 0:COPY a db REPLACE DB 5 into 5:db; mark
		move a 2 => 0:COPY a a REPLACE DB 5 into 5:a; mark; 0:DEL a
		lmove a b left right => 0:LINDEX a 0 into 0:b; 0:RPUSH b 7; mark; 0:LPOP a
		rpoplpush a b => 0:LINDEX a -1 into 0:b; 0:LPUSH b 7; mark; 0:RPOP a
		rpoplpush a a => 0:rpoplpush a a
		sunionstore a b c => 0:sunionstore a b c into 0:a; mark
		zunionstore a 2 a b => 0:zunionstore TMP 2 a b into 0:a; 0:RENAME TMP a; mark
		bitop xor a b a => 0:bitop xor TMP b a into 0:a; 0:RENAME TMP a; mark
		sort b by w* store a => 0:sort b by w* store a STORE TMP into 0:a; 0:RENAME TMP a; mark
		georadius b 1 1 9 km store a => 0:georadius b 1 1 9 km store a into 0:a; mark
		flushdb async => flush {DB:0 All:false}
		flushall => flush {DB:0 All:true}
		function load code => FUNCTION LOAD REPLACE code
		function restore dump => FUNCTION RESTORE dump REPLACE
		function restore dump flush => function restore dump flush
		swapdb 0 1 => cannot apply SWAPDB: shoal cannot swap databases
		frobnicate k secret => cannot apply FROBNICATE to key "k": shoal does not have this command
		incr => cannot apply INCR: shoal does not have this command`, "TMP", scratch))) {
		command, want, _ := strings.Cut(line, "=>")
		if got := translate(0, command); got != strings.TrimSpace(want) {
			t.Errorf("%s\ngot  %s\nwant%s", strings.TrimSpace(command), got, want)
		}
	}
}

func TestOtherDatabasesNeedNoBarrier(t *testing.T) {
	for _, command := range []string{"pfmerge a b", "lmove a b left left", "sort a by w* store b", "eval x 0"} {
		if got := translate(2, command); got != "5:"+command {
			t.Errorf("%s: got %s", command, got)
		}
	}
	if got := translate(0, "eval x 0"); !strings.HasSuffix(got, "--db 0=1") {
		t.Errorf("a script in database 0: got %s", got)
	}
}

func TestUnslottedDatabaseZeroNeedsNoBarrier(t *testing.T) {
	translator := Translator{Names: names, Layout: Layout{Unslotted: true}, Map: func(db int) int { return db }}
	batch := Batch{Layout: translator.Layout}
	for _, command := range []string{"pfmerge a b", "lmove b a left left", "sort c by w* store b", "eval x 0"} {
		a, err := translator.Translate(words(command))
		if got := strings.Join(describe(a.Writes), ";"); err != nil || a.Barrier != nil || got != "0:"+command {
			t.Errorf("%s: got %s, %v", command, got, err)
		}
		batch.Add(1, a.Writes...)
	}
	if places := batch.Places(); len(places) != 1 {
		t.Errorf("the writes lose their order in the places %v", places)
	}
}

func TestOnlySelectedKeysAreWritten(t *testing.T) {
	translator := Translator{
		Names: names, Layout: Layout{Unslotted: true}, Map: func(db int) int { return db },
		Selects: func(key []byte) bool { return key[0] == 'y' },
	}
	const mixed = "it also uses keys that --match leaves out"
	for command, want := range map[string]string{
		"incr y": "0:incr y", "incr n": "", "mset y 1 n 2": "0:SET y 1", "del n y": "0:DEL y", "move n 1": "",
		"smove n y m": "0:SADD y m", "rename n n2": "", "rename y y2": "0:rename y y2", "rename n y": mixed,
		"rename y n": mixed, "sort y by n* store y2": mixed,
	} {
		a, err := translator.Translate(words(command))
		got := strings.Join(describe(a.Writes), ";")
		if refusal, refused := err.(*Refusal); refused {
			got = refusal.Reason
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

func TestOnlyNamedClassesAreSkipped(t *testing.T) {
	for _, c := range []struct {
		db            int
		command, want string
		class         Class
	}{
		{0, "json.set k $ 1", "skip modules", Modules},
		{0, "arset k 0 x", "skip arrays", Arrays},
		{0, "xnack x g FAIL IDS 1 1-1", "skip stream-extras", StreamExtras},
		{0, "xadd x IDMP p i 1-1 f v", "skip stream-extras; 0:xadd x 1-1 f v", StreamExtras},
		{0, "xadd x IDMPAUTO p 1-1 f v", "skip stream-extras; 0:xadd x 1-1 f v", StreamExtras},
		{16, "incr a", "skip extra-databases", ExtraDatabases},
		{0, "move a 16", "skip extra-databases; 0:DEL a", ExtraDatabases},
	} {
		if got := translate(c.db, c.command, c.class); got != c.want {
			t.Errorf("%s: got %s, want %s", c.command, got, c.want)
		}
		if got := translate(c.db, c.command, Functions); !strings.Contains(got, "--skip "+string(c.class)) {
			t.Errorf("%s without --skip: got %s", c.command, got)
		}
	}
}

func TestEachSlotHasItsMark(t *testing.T) {
	for slot := range ring.Slot(ring.Slots) {
		if p := (Place{Slot: slot}); PlaceOf(0, names.Mark(p)) != p || PlaceOf(0, names.scratch(p)) != p {
			t.Fatalf("%s is not in slot %d", names.Mark(p), slot)
		}
	}
	if got := string(names.Mark(PlaceOf(0, []byte("1")))); got != "shoal-import:s:{1}" {
		t.Errorf("the stored name of a mark has changed to %s", got)
	}
}

// However the batches of an earlier run were cut, and whichever of their units were stored, a replay adds the rest.
func TestUnitsOmitWritesThatMarksCover(t *testing.T) {
	var b Batch
	a, other := []byte("a"), []byte("b")
	b.Add(10, write(0, "INCR", a))
	b.Add(20, write(0, "DEL", a), write(0, "DEL", other), write(0, "DEL", []byte("{a}2")))
	b.Add(30, write(0, "DECR", a))
	b.Add(40, write(3, "INCR", a), write(3, "INCR", other))
	for mark, want := range map[int64][]string{
		0:  {"0:INCR a", "0:DEL a", "0:DEL {a}2", "0:DECR a", "0>30", "3:INCR a", "3:INCR b", "0>40"},
		10: {"0:DEL a", "0:DEL {a}2", "0:DECR a", "10>30", "3:INCR a", "3:INCR b", "0>40"},
		20: {"0:DECR a", "20>30", "3:INCR a", "3:INCR b", "0>40"},
		99: {"3:INCR a", "3:INCR b", "0>40"},
	} {
		var got []string
		for _, u := range b.Units(names, map[Place]int64{PlaceOf(0, a): mark, PlaceOf(0, other): 20}) {
			got = append(append(got, describe(u.Writes)...), fmt.Sprintf("%d>%s", u.Was, u.SetMark[2]))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with the mark %d: got %q, want %q", mark, got, want)
		}
	}
}

func TestChangesNamesEveryWrittenKey(t *testing.T) {
	for command, want := range map[string]string{
		"rename a b": "b a true", "rename {a}1 {a}2": "{a}1 {a}2 true", "sunionstore a b": "a true",
		"flushdb": "false", "eval x 1 a": "false",
	} {
		tr := Translator{Names: names, Map: func(db int) int { return db }}
		a, err := tr.Translate(words(command))
		var got string
		complete := a.Changes(func(_ int, key []byte) { got += string(key) + " " })
		got += fmt.Sprint(complete)
		if err != nil || got != want {
			t.Errorf("%s: got %s (%v), want %s", command, got, err, want)
		}
	}
}

func FuzzTranslate(f *testing.F) {
	for _, seed := range []string{"msetex 9 a", "xadd x IDMP p 1", "copy a b db", "sort a store b", "function"} {
		f.Add(seed)
	}
	f.Fuzz(func(_ *testing.T, command string) {
		if len(words(command)) > 0 {
			translate(0, command, StreamExtras)
		}
	})
}
