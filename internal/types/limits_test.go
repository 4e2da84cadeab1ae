package types

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func callOf(line string) (call [][]byte) {
	for _, word := range strings.Fields(line) {
		call = append(call, []byte(word))
	}
	return call
}

func TestOversizedRepliesAreRefusedBeforeAllocating(t *testing.T) {
	big := strings.Repeat("x", 1<<20)
	times := func(n int, words string) string { return strings.Repeat(" "+words, n) }
	sameStream := times(300, "{k}stream") + times(300, "0")
	for _, large := range []bool{false, true} {
		s := newStore(t)
		s.large, s.call.Rules.KeyBytes = large, MaxString/3
		s.do("sadd", "{k}set", "a", "b", "c")
		s.do("sadd", "{k}bigset", "a", big)
		s.do("zadd", "{k}zset", "1", "a", "2.5", "b")
		s.do("hset", "{k}hash", "f", big)
		s.do("set", "{k}1", big)
		s.do("rpush", "{k}list", slices.Repeat([]string{"1"}, 5000)...)
		s.do("xadd", "{k}stream", "1-1", "f", big)
		s.together(func(space *Space) { space.Do(Named("xgroup|create"), []byte("{k}stream"), callOf("g 0")) })
		s.across("xreadgroup group g me streams {k}stream >")
		for line, want := range map[string]string{
			"srandmember {k}set -1000000000":              ErrReplyTooLarge,
			"srandmember {k}set -9223372036854775807":     ErrReplyTooLarge,
			"srandmember {k}set -40000000":                ErrReplyTooLarge,
			"srandmember {k}bigset -1000":                 ErrReplyTooLarge,
			"zrandmember {k}zset -1000000000":             ErrReplyTooLarge,
			"zrandmember {k}zset -30000000 withscores":    ErrReplyTooLarge,
			"hrandfield {k}hash -1000000000":              ErrReplyTooLarge,
			"hrandfield {k}hash -300 withvalues":          ErrReplyTooLarge,
			"hmget {k}hash" + times(300, "f"):             ErrReplyTooLarge,
			"xclaim {k}stream g me 0" + times(300, "1-1"): ErrReplyTooLarge,
			"xread streams" + sameStream:                  ErrReplyTooLarge,
			"xreadgroup group g me streams" + sameStream:  ErrReplyTooLarge,
			"sort {k}list get {k}*":                       ErrReplyTooLarge,
			"sort {k}list get {k}* store {k}to":           errSortTooLarge,
			"sort {k}list" + times(3000, "get #"):         errSortTooLarge,
			"sort {k}list by {k}*" + big[:100_000]:        errSortTooLarge,
			"setrange {k}new 4000000000 x":                errTooLong,
			"setbit {k}new 4000000000 1":                  errBitOffset,
			"bitfield {k}new set u8 #4000000000 1":        errBitOffset,
			"setrange {k}new 400000000 x":                 errTooLong,
			"bitfield {k}new set u8 #400000000 1":         errBitOffset,
			"lcs {k}1 {k}1":                               errLCSTooLarge,
		} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			s.dialogue(line + " => " + want)
			runtime.ReadMemStats(&after)
			if n := after.TotalAlloc - before.TotalAlloc; n > 8<<20 {
				t.Errorf("%.60s allocates %d MiB before it is refused", line, n>>20)
			}
		}
	}
}

func TestRandomRepliesAreMeasuredExactly(t *testing.T) {
	for _, large := range []bool{false, true} {
		s := newStore(t)
		s.large = large
		for i := range 40 {
			s.do("hset", "h", strings.Repeat("n", 3*i), strings.Repeat("v", i))
			s.do("zadd", "z", fmt.Sprint(float64(i)/7), fmt.Sprint(i))
		}
		for _, line := range []string{"hrandfield h %d", "hrandfield h %d withvalues", "zrandmember z %d withscores"} {
			for _, count := range []int{-500, -5, 2, 30, 500} {
				words := strings.Fields(fmt.Sprintf(line, count))
				b := s.try(words[0], words[1], words[2:]...).Reply.Value
				if spare := cap(b) - len(b); spare > maxArrayHeader || len(b) == 0 {
					t.Errorf("%q: a reply of %d bytes has %d to spare", words, len(b), spare)
				}
			}
		}
	}
}

func TestKeyLimit(t *testing.T) {
	tooLong := func(line string, length int) bool {
		call := callOf(strings.ReplaceAll(line, "KEY", strings.Repeat("k", length)))
		return Named(string(call[0])).Command().KeyTooLong(call)
	}
	for _, line := range []string{
		"set KEY v", "mset a 1 KEY 2", "msetnx KEY 1", "incr KEY", "hset KEY f v", "rpush KEY v", "sadd KEY v",
		"zadd KEY 1 v", "xadd KEY * f v", "xgroup|create _ KEY g 0 mkstream", "pfadd KEY", "pfmerge KEY a",
		"setbit KEY 0 1", "restore KEY 0 v", "vset KEY c v", "rename a KEY", "renamenx a KEY", "copy a KEY",
		"smove a KEY v", "lmove a KEY left left", "blmove a KEY left left 0", "sort a store KEY", "bitop or KEY a",
		"sunionstore KEY a", "zunionstore KEY 1 a", "zrangestore KEY a 0 1", "georadius a 0 0 1 m store KEY",
	} {
		if tooLong(line, MaxKey) || !tooLong(line, MaxKey+1) {
			t.Errorf("%s: the limit is not %d bytes", line, MaxKey)
		}
	}
	for _, line := range []string{
		"get KEY", "dump KEY", "hgetall KEY", "del KEY", "unlink KEY", "getdel KEY", "vdel KEY c", "expire KEY 1",
		"lpop KEY", "hdel KEY f", "rename KEY a", "copy KEY a", "lmove KEY a left left", "sunionstore a KEY",
		"zunionstore a 1 KEY", "sort KEY store a", "eval script 1 KEY", "set a KEY", "mset a KEY", "hset a KEY v",
	} {
		if tooLong(line, MaxKey+1) {
			t.Errorf("%s is refused", line)
		}
	}
}

func TestArgumentsThatReadLikeStoreAreNoOptions(t *testing.T) {
	for line, want := range map[string]string{
		"sort k by store store to":              "[k to]",
		"sort k store to by store alpha":        "[k to]",
		"sort k get store get store":            "[k]",
		"georadiusbymember k store 1 km":        "[k]",
		"georadiusbymember k get 1 km store to": "[k to]",
		"georadius k 0 0 1 km storedist by":     "[k by]",
	} {
		call := callOf(line)
		if got := fmt.Sprintf("%s", Named(string(call[0])).Command().Keys.Of(call)); got != want {
			t.Errorf("%s: keys %s, want %s", line, got, want)
		}
	}
}
