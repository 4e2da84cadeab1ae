package types

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// A batcher runs command lines such as "rpush k a" as one operation, stores its writes and returns the replies.
type batcher func(s *store, lines []string) []string

var batchers = map[string]batcher{
	"chain": func(s *store, lines []string) []string {
		var commands []string
		for _, line := range lines {
			commands = append(commands, strings.Replace(line, " k", "", 1))
		}
		_, replies := s.chain(commands...)
		return []string{replies}
	},
	"group": func(s *store, lines []string) (replies []string) {
		s.inSpace(func(space *Space) {
			for _, line := range lines {
				replies = append(replies, runAny(space, line))
			}
		})
		return replies
	},
	"script": func(s *store, lines []string) (replies []string) {
		s.inSpace(func(space *Space) {
			space.Attempt(func() bool {
				for _, line := range lines {
					replies = append(replies, runAny(space, line))
				}
				return true
			})
		})
		return replies
	},
}

// inSpace runs f once on a Space that fetches rows on demand, and stores its writes.
func (s *store) inSpace(f func(*Space)) {
	space := &Space{Rules: s.call.Rules}
	space.Begin(ring.SlotOf([]byte("k")), Snapshot{
		Now: s.now, HLC: s.hlc, Last: causal.Dot{Actor: s.r.ActorID, Seq: s.r.Seq}, Clock: &s.r.Clock,
	})
	space.Row = func(key []byte) (causal.Row, bool) { return s.rows[string(key)], true }
	f(space)
	s.store(space)
}

// runAny is run for any command, including those that find their own keys.
func runAny(s *Space, line string) string {
	words := strings.Fields(line)
	if Named(words[0]).Spans() {
		return run(s, words[0]+" k "+strings.Join(words[1:], " "))
	}
	return run(s, line)
}

// repeat returns the commands of a pattern n times. They are separated by ";", and "#" is the number of the round.
func repeat(pattern string, n int) (lines []string) {
	for i := 1; i <= n && pattern != ""; i++ {
		lines = append(lines, strings.Split(strings.ReplaceAll(pattern, "#", strconv.Itoa(i)), ";")...)
	}
	return lines
}

func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

const piece = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// manyWrites lists workloads. first runs once, fill runs n times in an earlier operation, and each runs n times.
var manyWrites = []struct {
	first, fill, each string
	spans             bool // a Chain cannot run it
}{
	{each: "append k " + piece},
	{each: "append k " + piece + ";strlen k;getrange k 0 3;expire k 100"},
	{first: "incr k", each: "append k " + piece},
	{each: "setrange k #00 x"},
	{fill: "append k " + piece, each: "setrange k # x"},
	{each: "setbit k #000 1;getbit k 5"},
	{each: "bitfield k set u8 #000 1"},
	{each: "incr k"},
	{first: "pfadd k " + strings.Join(repeat("e#", 3000), " "), each: "pfadd k #"}, // dense, so of a fixed size
	{each: "rpush k #"},
	{first: "rpush k a b", each: "lpush k #;expire k 100"},
	{each: "rpush k # #;lpop k"},
	{fill: "rpush k #", each: "rpop k"},
	{fill: "rpush k #", each: "lset k -# x;lset k 0 y"},
	{fill: "rpush k #", each: "rpush k #;ltrim k 1 -1"},
	{first: "rpush k a b", each: "linsert k after a #"},
	{fill: "rpush k #", each: "del k;rpush k #"},
	{each: "hset k f# v"},
	{each: "hset k f# v g# w;hincrby k n 1"},
	{fill: "hset k f# v", each: "hset k f# w last #;hdel k f#"},
	{each: "sadd k #"},
	{fill: "sadd k #", each: "sadd k a# b#;spop k"},
	{each: "zadd k # m#"},
	{fill: "zadd k # m#", each: "zincrby k 5 m#;zadd k # n#;zpopmin k"},
	{each: "geoadd k 1.# 2.# m#"},
	{each: "xadd k #-1 f v"},
	{fill: "xadd k * f v", each: "xadd k maxlen 100 * f v"},
	{fill: "xadd k #-1 f v", each: "xdel k #-1"},
	{first: "xgroup|create k g 0 mkstream", each: "xadd k #-1 f v;xreadgroup group g c streams k >", spans: true},
	{first: "xgroup|create k g 0 mkstream", fill: "xadd k #-1 f v;xreadgroup group g c streams k >",
		each: "xack k g #-1"},
	{each: "set {k}# v;hset {k}h# f v", spans: true},
	{fill: "rpush k #", each: "lmove k {k}to left right;sadd {k}s #", spans: true},
}

// Ten times as many commands may allocate somewhat more than ten times as much, because trees get deeper.
func TestManyWritesInOneOperationCostLinearMemory(t *testing.T) {
	const few, many, allowed = 100, 1000, 22
	for _, w := range manyWrites {
		for name, batch := range batchers {
			if w.spans && name == "chain" {
				continue
			}
			cost := func(n int) uint64 {
				s := newStore(t)
				batchers["group"](s, repeat(w.first, 1))
				s.large = true
				batchers["group"](s, repeat(w.fill, n))
				lines := repeat(w.each, n)
				var replies []string
				bytes := allocatedBy(func() { replies = batch(s, lines) })
				if all := strings.Join(replies, " "); strings.Contains(all, "ERR") || strings.Contains(all, "NOGROUP") {
					t.Fatalf("%s, %s: %.200s", name, w.each, all)
				}
				return bytes
			}
			a, b := cost(few), cost(many)
			if b > allowed*a {
				t.Errorf("%s, %s: %d rounds allocate %d bytes, and %d allocate %d", name, w.each, few, a, many, b)
			}
		}
	}
}

func TestManyScriptsInOneOperationCostLinearMemory(t *testing.T) {
	cost := func(n int) uint64 {
		s, lines := newStore(t), repeat("set {k}# v;append k "+piece, n)
		return allocatedBy(func() {
			s.inSpace(func(space *Space) {
				for _, line := range lines {
					space.Attempt(func() bool { return run(space, line) != "" })
				}
			})
		})
	}
	if a, b := cost(100), cost(1000); b > 22*a {
		t.Errorf("200 scripts allocate %d bytes, and 2000 allocate %d", a, b)
	}
}

// Commands in one operation reply and write what they would one by one, and a replica ends up with the same row.
func TestAnOperationEqualsItsCommandsOneByOne(t *testing.T) {
	for _, w := range []struct{ commands, dump string }{
		{"rpush k # #;lpush k #;rpush k # a;lpop k;lset k 3 #;linsert k after a #;lrem k 1 a;lindex k #",
			"lrange k 0 -1"},
		{"hset k g# a;hset k x # y #;hset k f# # f# b;hdel k f#;hincrby k n# 2;hget k f#;hlen k", "hgetall k"},
		{"zadd k # a# 1 b#;zincrby k 2 a#;zpopmin k;zrem k b#;zrank k a#", "zrange k 0 -1 withscores"},
		{"xadd k * f #;xadd k * g #;xadd k maxlen 45 * f #;xlen k", "xrange k - +"},
		{"append k #;setrange k # ab;setbit k #0 1;bitfield k incrby u8 # 3;get k;getrange k 2 9;incr k", "get k"},
		{"append k #;append k 1;set k #;incr k;setrange k 0 7;get k", "get k"},
	} {
		commands := strings.Split(w.commands, ";")
		for name, batch := range batchers {
			random := rand.New(rand.NewPCG(1, 2))
			single, batched, replica := newStore(t), newStore(t), causal.Replica{ActorID: 0xb}
			var copied causal.Row
			for round := range 12 {
				var lines, want []string
				for range random.IntN(150) {
					line := commands[random.IntN(len(commands))]
					if random.IntN(40) == 0 {
						line = []string{"del k", "expire k 1#", "expire k 2#", "persist k", "ttl k"}[random.IntN(5)]
					}
					lines = append(lines, strings.ReplaceAll(line, "#", strconv.Itoa(random.IntN(60))))
				}
				for _, line := range append(lines, w.dump) {
					words := strings.Fields(line)
					want = append(want, single.do(words[0], words[1], words[2:]...))
				}
				before := batched.r.Seq
				got := batch(batched, append(lines, w.dump))
				if strings.Join(got, " ") != strings.Join(want, " ") {
					t.Fatalf("%s, round %d: %q\ngot  %v\nwant %v", name, round, lines, got, want)
				}
				row := batched.rows["k"]
				sent, isDelta := row.ToDelta()
				if !isDelta {
					sent = row.Flat()
				}
				if batched.r.Seq != before {
					a := replica.Admit(copied, sent)
					replica.Mark(a.Fresh)
					copied = a.Row.Settled().ToLarge(24)
				}
				if !causal.Same(copied, row) || replica.Clock.Base(batched.r.ActorID) != batched.r.Seq {
					t.Fatalf("%s, round %d: the replica differs after %q", name, round, lines)
				}
				batched.rows["k"] = row.Settled().ToLarge(24)
			}
		}
	}
}

func TestChangingAStringInPlaceAffectsNoOtherHolder(t *testing.T) {
	s := newStore(t)
	var earlier Reply
	s.inSpace(func(space *Space) {
		do := func(lines string) {
			for line := range strings.SplitSeq(lines, ";") {
				runAny(space, line)
			}
		}
		do("append k ab;append k cd")
		earlier = space.Do(Named("get"), []byte("k"), nil)
		do("setrange k 0 A;copy k {k}copy;append {k}copy y;append k e;setrange k 1 B;append k f")
		space.Attempt(func() bool { do("append k ghi;setrange k 0 X;set {k}new 1"); return false })
		do("setrange k 7 z")
	})
	if string(earlier.Value) != "abcd" {
		t.Errorf("an earlier reply changed to %q", earlier.Value)
	}
	s.dialogue(`get {k}copy => "Abcdy"` + "\n" + `get k => "ABcdef\x00z"` + "\nexists {k}new => 0")
}

func TestADenseHyperLogLogIsChangedAsIfDecoded(t *testing.T) {
	s, want := newStore(t), hyperLogLog{dense: true}
	s.do("set", "k", string(want.encode()))
	var replies []string
	for i := 1; i <= 3000; i++ {
		replies = append(replies, map[bool]string{false: "0", true: "1"}[want.add([]byte(fmt.Sprint(i)))])
	}
	got := batchers["group"](s, repeat("pfadd k #", 3000))
	if strings.Join(got, "") != strings.Join(replies, "") || s.do("get", "k") != fmt.Sprintf("%q", want.encode()) {
		t.Error("the replies or the value differ")
	}
}

// A script that takes a lock stays conditional, whatever other scripts of the operation do.
func TestAnAttemptIsJudgedByItsOwnWrites(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "old")
	s.inSpace(func(space *Space) {
		space.Attempt(func() bool { run(space, "get k"); run(space, "set k new"); return true })
		space.Attempt(func() bool { run(space, "set {k}blind 1"); return true })
		if space.Conditional || !space.ReadsState {
			t.Errorf("conditional %v, reads state %v", space.Conditional, space.ReadsState)
		}
		space.Attempt(func() bool { run(space, "get {k}lock"); run(space, "set {k}lock me"); return true })
		if !space.Conditional {
			t.Error("taking a lock is not conditional")
		}
	})
}

// Searching past commands without arguments, such as RPOP, would read the rest of the chain again and again.
func TestPrefetchingLooksAtABoundedNumberOfCommands(t *testing.T) {
	var chain Chain
	chain.Add(Named("srem"), [][]byte{[]byte("near")})
	for range causal.MaxPrefetch {
		chain.Add(Named("spop"), nil)
	}
	chain.Add(Named("srem"), [][]byte{[]byte("far")})
	if names := appendLikelyNames(nil, causal.KindSet, chain.Args); fmt.Sprintf("%s", names) != "[near]" {
		t.Errorf("got %s", names)
	}
}
