package types

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/rdb"
	"shoal/ring"
	"shoal/test/golden"
)

// savedCase is a key that both sides of a network partition wrote, with what reads must show before it is saved and
// after it is restored. Commands are separated by semicolons.
type savedCase struct {
	name, before, left, right, reads string
	hidden                           int // what an export leaves out
}

var savedCases = []savedCase{
	{"string", "set v ex 100", "", "", `get => "v"; ttl => 100`, 0},
	{"empty string", `set ""`, "", "", `get => ""`, 0},
	{"siblings", "", "set a", "set b ex 50", `get => "b"; siblings => 2; ttl => 50`, 1},
	{"equal siblings", "", "set a", "set a", `siblings => 2`, 0},
	{"counter", "set 5 ex 100", "incr", "incrby 10", `get => "16"; ttl => 100; siblings => 1`, 0},
	{"siblings over a counter", "incr", "set a", "set b", `get => "b"; siblings => 2`, 1},
	{"delete and write", "set v", "set w", "del", `get => "w"; siblings => 1`, 0},
	{"hyperloglog", "", "pfadd a b", "pfadd b c", "pfcount => 3", 0},
	{"hash", "hset a 1 b 2; expire 100", "hset a 3", "hset a 4",
		`hget a => "4"; siblings field a => 2; hlen => 2; ttl => 100`, 1},
	{"counted fields", "hset a 1", "hincrby b 5; hincrby a 1", "hincrby a 10", `hget a => "12"; hget b => "5"`, 0},
	{"field TTLs", "hset a 1 b 2 c 3; hincrby a 1", "hexpire 100 fields 1 a", "hincrby a 1; hexpire 200 fields 1 b",
		`httl fields 3 a b c => [100 200 -1]; hget a => "3"`, 0},
	{"set", "sadd a", "sadd b c", "sadd c", "scard => 3; sismember c => 1", 0},
	{"sorted set", "zadd 1 a 2 b", "zincrby 2 a; zadd 7 b", "zincrby 3 a; zadd 8 b",
		"zrange 0 -1 withscores => [a:6 b:8]", 1},
	{"list", "rpush a b", "rpush c; lset 0 x", "lpush z; lset 1 y", "lrange 0 -1 => [z y b c]", 1},
	{"stream", "xadd 1-1 f v; xgroup|create g 0; xgroup|createconsumer g me", "xadd 2-1 f w", "xadd 3-1 f x",
		"xlen => 3", 0},
	{"hash beside a newer string", "", "hset a 1", "set v", `type => string; siblings => 2`, 1},
	{"string beside a newer hash", "", "set v", "hset a 1 b 2", `type => hash; siblings => 2; hlen => 2`, 1},
}

// onKey runs commands on the key k, and checks the replies that follow "=>".
func (s *store) onKey(commands string) {
	s.t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		call, want, checked := strings.Cut(command, " => ")
		words := strings.Fields(strings.ReplaceAll(call, `""`, "\x00"))
		if len(words) == 0 {
			continue
		}
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], "\x00", "")
		}
		var got string
		if Named(words[0]).Command().Across != nil || strings.Contains(words[0], "|") {
			got = s.say(strings.Join(slices.Insert(words, 1, "k"), " "))
		} else if got = s.do(words[0], "k", words[1:]...); strings.HasPrefix(got, "*") {
			got, _ = showTree([]byte(got))
		}
		if checked && got != want || strings.HasPrefix(got, "ERR") {
			s.t.Errorf("%s: got %s, want %s", call, got, want)
		}
	}
}

// saved returns the store that holds the case's key, and the key's saved row.
func (x savedCase) saved(t testing.TB, large bool) (*store, []byte) {
	a, b := sides(t)
	a.large, b.large = large, large
	a.onKey(x.before)
	meet("k", a, b)
	a.onKey(x.left)
	b.hlc = a.hlc + 100
	b.onKey(x.right)
	meet("k", a, b)
	row, err := SaveRow(nil, a.rows["k"], a.now)
	if err != nil {
		t.Fatal(err)
	}
	return a, row
}

func TestARestoredRowReadsLikeTheSavedOne(t *testing.T) {
	corpus := golden.Open(t, "testdata/saved_rows")
	for _, x := range savedCases {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprint(x.name, ", large ", large), func(t *testing.T) {
				source, row := x.saved(t, large)
				source.onKey(x.reads)
				forms := [][]byte{row}
				if !large {
					forms = corpus.Forms(x.name, row)
				}
				for _, form := range forms {
					fresh := newStore(t)
					fresh.large, fresh.r.ActorID = large, 0xc
					for _, s := range []*store{fresh, source} {
						if got := s.do("vrestore", "k", string(form), "replace"); got != "OK" {
							t.Fatal(got)
						}
						s.onKey(x.reads)
					}
				}
			})
		}
	}
}

func TestAnExportHasWhatDumpShows(t *testing.T) {
	for _, x := range savedCases {
		s, row := x.saved(t, false)
		got, err := ExportRow(row)
		if err != nil {
			t.Fatal(x.name, err)
		}
		expiry, _ := ParseInt([]byte(s.do("pexpiretime", "k")))
		if dump := s.try("dump", "k").Reply.Value; string(got.Value.Append(nil)) != string(dump) ||
			got.Expiry != max(expiry, 0) || got.Siblings != x.hidden {
			want, _ := rdb.Decode(dump)
			t.Errorf("%s: got %+v, want %+v until %d without %d siblings", x.name, got, want, expiry, x.hidden)
		}
	}
}

func TestADumpOfHyperLogLogSiblingsCountsAllOfThem(t *testing.T) {
	s, _ := savedCase{left: "pfadd a b", right: "pfadd b c"}.saved(t, false)
	s.do("restore", "k", "0", string(s.try("dump", "k").Reply.Value), "replace")
	s.onKey("siblings => 1; pfcount => 3")
}

func TestWhatHasExpiredIsNeitherSavedNorRestored(t *testing.T) {
	s, row := savedCase{before: "hset a 1 b 2; hexpire 10 fields 1 a; expire 20"}.saved(t, false)
	if later, _ := SaveRow(nil, s.rows["k"], s.now+20_000); len(later) > 0 {
		t.Errorf("an expired key is saved as %q", later)
	}
	s.now += 10_000
	s.do("vrestore", "k", string(row), "replace")
	s.onKey("hgetall => [b:2]; persist => 1")
	s.now += 10_000
	s.do("vrestore", "k", string(row), "replace")
	s.onKey("exists => 0")
}

func TestVRestoreRefusals(t *testing.T) {
	s, row := savedCase{before: "set v"}.saved(t, false)
	corrupt := append([]byte{}, row...)
	corrupt[len(row)-savedSumBytes-1]++
	for want, args := range map[string][]string{
		errBusyKey:                   {string(row)},
		errSyntax:                    {string(row), "absttl"},
		"ERR " + ErrSavedRow.Error(): {string(corrupt), "replace"},
		"ERR " + ErrNewerRow.Error(): {string(sealSaved([]byte{savedFormat + 1})), "replace"},
	} {
		if got := s.do("vrestore", "k", args...); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	s.call.Rules.Level = ring.Level3 - 1
	if got := s.do("vrestore", "k", string(row), "replace"); got != errRestoreLevel {
		t.Errorf("during an upgrade: got %s", got)
	}
}

func TestAStrongDatabaseRestoresOnlyCollapsedRows(t *testing.T) {
	for _, x := range savedCases {
		s, row := x.saved(t, false)
		s.call.Rules.Strong = true
		if got := s.do("vrestore", "k", string(row), "replace"); x.hidden > 0 && got != errRestoreSiblings {
			t.Errorf("%s: got %s", x.name, got)
		}
		row, _, _ = CollapseSaved(row)
		if got := s.do("vrestore", "k", string(row), "replace"); got != "OK" {
			t.Errorf("%s, collapsed: got %s", x.name, got)
		}
	}
}

func TestAHeavyRowIsRestoredOutsideTheTick(t *testing.T) {
	s, members := newStore(t), make([]string, causal.DefaultHeavyFrom)
	for i := range members {
		members[i] = fmt.Sprint(i)
	}
	s.do("sadd", "k", members...)
	row, _ := SaveRow(nil, s.rows["k"], s.now)
	call := [][]byte{[]byte("vrestore"), []byte("{k}copy"), row}
	cmd := Named("vrestore").Command().For(call)
	for _, hurried := range []bool{true, false} {
		space := s.together(func(space *Space) {
			space.Hurried = hurried
			space.Run(cmd.Code, nil, call[1:])
		})
		if (space.Reply.Err == ErrLongScript) != hurried {
			t.Errorf("hurried %v: got %s", hurried, show(space.Reply))
		}
	}
	s.script(fmt.Sprint("scard {k}copy => ", len(members)))
}

func sealSaved(b []byte) []byte {
	return binary.LittleEndian.AppendUint32(b[:len(b):len(b)], crc32.Checksum(b, castagnoli))
}

// No row that VRESTORE accepts may make a later command panic.
func FuzzSavedRow(f *testing.F) {
	delivered := savedCase{before: "xadd 1-1 f v; xgroup|create g 0; xclaim g me 0 1-1 force"}
	for _, x := range append(savedCases, delivered) {
		_, row := x.saved(f, false)
		f.Add(row[:len(row)-savedSumBytes])
	}
	commands := strings.Split("get;incr;hgetall;hincrby a 1;httl fields 1 a;smembers;zrange 0 -1;zincrby 1 a;"+
		"lrange 0 -1;linsert after a n;linsert before b n;lpush p;xrange - +;xpending g;xpending g - + 9;"+
		"xautoclaim g you 0 0;xack g 1-1;xadd * f v;xdel 1-1;xtrim maxlen 0;expire 9;dump", ";")
	f.Fuzz(func(t *testing.T, body []byte) {
		row := sealSaved(body)
		if _, err := ExportRow(row); err != nil {
			return
		}
		for _, large := range []bool{false, true} {
			s := newStore(t)
			s.large = large
			s.do("vrestore", "k", string(row))
			for _, command := range commands {
				words := strings.Fields(command)
				s.keep(s.try(words[0], "k", words[1:]...))
			}
			if again, _ := SaveRow(nil, s.rows["k"], s.now); len(again) > 0 {
				if _, err := loadRow(again); err != nil {
					t.Errorf("after the commands, the row cannot be restored: %v", err)
				}
			}
		}
	})
}

func TestACollapsedRowHasOnlyWhatReadsShow(t *testing.T) {
	for _, x := range savedCases {
		t.Run(x.name, func(t *testing.T) {
			_, saved := x.saved(t, false)
			row, collapsed, err := CollapseSaved(saved)
			if err != nil || collapsed != (x.hidden > 0) {
				t.Fatalf("collapsed is %v, and the error %v", collapsed, err)
			}
			if exported, err := ExportRow(row); err != nil || exported.Siblings != 0 {
				t.Errorf("%d siblings are left, and the error is %v", exported.Siblings, err)
			}
			s := newStore(t)
			s.do("vrestore", "k", string(row))
			s.onKey(strings.NewReplacer("siblings => 2", "siblings => 1", "a => 2;", "a => 1;").Replace(x.reads))
			if x.name == "list" {
				s.onKey("rpush last; lpush first; lrange 0 -1 => [first z y b c last]")
			}
		})
	}
}

func TestACollapsedCollectionHasOneTTL(t *testing.T) {
	x := split{before: "sadd k a", writes: []string{"sadd k b", "expire k 10; del k", "sadd k c"}}
	source := x.heal(t, []uint{0b111}, false)[0]
	saved, _ := SaveRow(nil, source.rows["k"], source.now)
	row, collapsed, err := CollapseSaved(saved)
	if err != nil || collapsed {
		t.Fatalf("collapsed is %v, and the error %v", collapsed, err)
	}
	s := newStore(t)
	s.do("vrestore", "k", string(row))
	s.now += 20_000
	s.onKey("ttl => -1; scard => 2")
	source.now += 20_000
	source.onKey("scard => 1")
}
