package types

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestSortedSets(t *testing.T) {
	script(t, `
		zadd z 1 a 2 b 3 c => 3
		zadd z 2.5 a 4 d => 1
		zcard z => 4
		zscore z a => 2.5
		zscore z x => (nil)
		zmscore z a x b => [2.5 (nil) 2]
		zrank z b => 0
		zrank z a => 1
		zrevrank z a => 2
		zrank z x => (nil)
		zrange z 0 -1 => [b a c d]
		zrange z 0 -1 withscores => [b:2 a:2.5 c:3 d:4]
		zrevrange z 0 1 withscores => [d:4 c:3]
		zrem z b x b => 1
		type z => zset
		get z => WRONGTYPE Operation against a key holding the wrong kind of value
		hget z a => WRONGTYPE Operation against a key holding the wrong kind of value
		zrem z a c d => 3
		exists z => 0
		zcard z => 0
		zmscore z a => [(nil)]
		zrange z 0 -1 => []
		set s v => OK
		zadd s 1 a => WRONGTYPE Operation against a key holding the wrong kind of value
		zrange s 0 -1 => WRONGTYPE Operation against a key holding the wrong kind of value
		zpopmin s 0 => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}

func TestZaddWithConditions(t *testing.T) {
	script(t, `
		zadd z xx 1 a => 0
		exists z => 0
		zadd z nx 1 a 2 b => 2
		zadd z nx 9 a 3 c => 1
		zscore z a => 1
		zadd z xx ch 5 a 9 x => 1
		zadd z gt ch 4 a 4 b 4 d => 2
		zadd z lt ch 4 a 5 b => 1
		zadd z CH 4 a 4 b => 0
		zadd z gt xx incr -1 a => (nil)
		zadd z gt xx incr 1 a => 5
		zadd z nx incr 1 a => (nil)
		zadd z nx incr 1 e => 1
		zadd z xx incr 1 f => (nil)
		zincrby z 0.5 e => 1.5
		zincrby z inf e => inf
		zincrby z -inf e => ERR resulting score is not a number (NaN)
		zadd z nx xx 1 a => ERR XX and NX options at the same time are not compatible
		zadd z gt lt 1 a => ERR GT, LT, and/or NX options at the same time are not compatible
		zadd z nx gt 1 a => ERR GT, LT, and/or NX options at the same time are not compatible
		zadd z incr 1 a 2 b => ERR INCR option supports a single increment-element pair
		zadd z 1 a 2 => ERR syntax error
		zadd z xx incr => ERR syntax error
		zadd z 1 a x b => ERR value is not a valid float
		zadd z nan a => ERR value is not a valid float
		zincrby z x a => ERR value is not a valid float
		zrange z 0 -1 withscores => [c:3 b:4 d:4 a:5 e:inf]
	`)
}

func TestRangesOfASortedSet(t *testing.T) {
	script(t, `
		zadd z 1 a 2 b 3 c 4 d 5 e => 5
		zrange z 1 2 => [b c]
		zrange z -2 -1 => [d e]
		zrange z -99 1 => [a b]
		zrange z 3 99 => [d e]
		zrange z 3 1 => []
		zrange z 9 10 => []
		zrange z 0 1 rev => [e d]
		zrange z 2 4 byscore => [b c d]
		zrange z (2 4 byscore limit 1 5 withscores => [d:4]
		zrange z 4 2 byscore rev => [d c b]
		zrange z +inf (4 byscore rev limit 0 1 => [e]
		zrangebyscore z -inf inf limit 1 2 => [b c]
		zrangebyscore z -inf inf limit 1 -1 => [b c d e]
		zrangebyscore z -inf inf limit -1 2 => []
		zrangebyscore z -inf inf limit 0 0 => []
		zrevrangebyscore z (5 1 withscores limit 0 2 => [d:4 c:3]
		zcount z (1 (5 => 3
		zcount z 5 1 => 0
		zrange z a 1 => ERR value is not an integer or out of range
		zrangebyscore z a 1 => ERR min or max is not a float
		zcount z 1 nan => ERR min or max is not a float
		zrangebyscore z 1 2 limit 1 => ERR syntax error
		zrangebyscore z 1 2 limit a 1 => ERR value is not an integer or out of range
		zrange z 1 2 limit 0 1 => ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX
		zrange z [a [b bylex withscores => ERR syntax error, WITHSCORES not supported in combination with BYLEX
		zrevrange z 0 1 rev => ERR syntax error
		zremrangebyscore z 2 (4 => 2
		zremrangebyrank z -1 -1 => 1
		zremrangebyrank z 5 9 => 0
		zrange z 0 -1 => [a d]
		zremrangebyscore z 1 4 => 2
		exists z => 0
	`)
}

func TestRangesOfNames(t *testing.T) {
	script(t, `
		zadd z 0 a 0 b 0 c 0 d 0 "" => 5
		zrangebylex z - + => [ a b c d]
		zrangebylex z [b (d => [b c]
		zrange z (a + bylex limit 1 1 => [c]
		zrevrangebylex z + [b limit 0 2 => [d c]
		zrange z [c - bylex rev => [c b a ]
		zrangebylex z + - => []
		zrangebylex z [ [a => [ a]
		zlexcount z (a [c => 2
		zlexcount z - + => 5
		zlexcount z a b => ERR min or max not valid string range item
		zrangebylex z -a + => ERR min or max not valid string range item
		zremrangebylex z [b + => 3
		zcard z => 2
	`)
}

func TestPopsOfASortedSet(t *testing.T) {
	script(t, `
		zadd z 1 a 2 b 3 c 4 d => 4
		zpopmin z => [a 1]
		zpopmax z 2 => [d:4 c:3]
		zpopmin z 0 => []
		zpopmin z -1 => ERR value is out of range, must be positive
		zpopmin z x => ERR value is out of range, must be positive
		zpopmin z 1 2 => ERR syntax error
		zpopmax z 5 => [b:2]
		exists z => 0
		zpopmin z => []
	`)
}

// Ranges of a large set are those of a sorted list, whichever end is nearer.
func TestOnlyTheRequestedRangeIsSorted(t *testing.T) {
	for _, n := range []int{0, 1, 2, 7, 100} {
		var all []ranked
		for i := range n {
			all = append(all, ranked{fmt.Append(nil, i*7919%1000), float64(i * 31 % 17)})
		}
		sorted := slices.Clone(all)
		slices.SortFunc(sorted, ranked.compare)
		for from := range n + 1 {
			for to := from; to <= n; to++ {
				up := window(slices.Clone(all), from, to, false)
				down := window(slices.Clone(all), n-to, n-from, true)
				slices.Reverse(down)
				if !slices.EqualFunc(up, sorted[from:to], equalRank) ||
					!slices.EqualFunc(down, sorted[from:to], equalRank) {
					t.Fatalf("%d to %d of %d: %v and %v", from, to, n, up, down)
				}
			}
		}
	}
}

func equalRank(a, b ranked) bool { return a.compare(b) == 0 }

func TestScoresAreReadAsRedisDoes(t *testing.T) {
	for text, want := range map[string]string{
		"1": "1", "+1": "1", "-0": "-0", ".5": "0.5", "5.": "5", "1e3": "1000", "0x10": "16", "-0X1.8p1": "-3",
		"inf": "inf", "-Infinity": "-inf",
		"1e17": "100000000000000000", "0.1": "0.1", "1e-310": "1e-310", "1e20": "1e+20", "1e-6": "0.000001",
		"-1e-7": "-1e-7", "0.0012345678": "0.0012345678", "12345.1234567": "1.23451234567e+4",
		"12345678901234567890": "12345678901234567000",
		"9007199254740993":     "9007199254740992",
		"":                     "-", " 1": "-", "1 ": "-", "1e400": "-", "1e-400": "-", "0e9": "0", "nan": "-",
		"1_0": "-",
		"0x":  "-", "1e": "-", "--1": "-", "(1": "-",
	} {
		got := "-"
		if x, ok := parseDouble([]byte(text)); ok {
			got = string(AppendFloat(nil, x))
		}
		if got != want {
			t.Errorf("%q: %s instead of %s", text, got, want)
		}
	}
	for text, want := range map[string]bound{
		"": {}, "(": {open: true}, " 1": {score: 1}, "(2": {score: 2, open: true},
	} {
		if got, ok := parseBound([]byte(text)); !ok || got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

// If both sides of a network partition score one member, the newest score wins on both. Members that the other side had
// not seen stay.
func TestSortedSetMergesAfterNetworkPartition(t *testing.T) {
	for _, x := range []struct{ before, left, right, want string }{
		{"zadd 1 a", "zadd 2 b", "zadd 3 c", "[a:1 b:2 c:3]"},
		{"zadd 1 a", "zadd 5 a", "zadd 3 a", "[a:3]"},
		{"zadd 1 a", "zincrby 5 a", "zincrby 2 a", "[a:8]"},
		{"zadd 1 a 2 b", "zrem a", "zadd 3 a", "[b:2 a:3]"},
		{"zadd 1 a 2 b", "zpopmin", "zpopmin", "[b:2]"},
		{"zadd 1 a 2 b", "zremrangebyrank 0 -1", "zadd 0 c", "[c:0]"},
	} {
		for _, large := range []bool{false, true} {
			a, b := sides(t)
			a.large, b.large = large, large
			run := func(s *store, command string) {
				words := strings.Fields(command)
				s.do(words[0], "k", words[1:]...)
			}
			run(a, x.before)
			meet("k", a, b)
			b.now++
			run(a, x.left)
			b.now++
			run(b, x.right)
			meet("k", a, b)
			left, right := a.do("zrange", "k", "0", "-1", "withscores"), b.do("zrange", "k", "0", "-1", "withscores")
			if left != x.want || right != x.want {
				t.Errorf("%s, then %s | %s: %s and %s instead of %s", x.before, x.left, x.right, left, right, x.want)
			}
		}
	}
}

func TestRandomMembersAndScans(t *testing.T) {
	script(t, `
		zrandmember z => (nil)
		zrandmember z 5 => []
		zadd z 1.5 a => 1
		zrandmember z => "a"
		zrandmember z 5 => [a]
		zrandmember z -2 withscores => [a:1.5 a:1.5]
		zrandmember z 5 withvalues => ERR syntax error
		zscan z 0 => [0 [a 1.5]]
		zscan z 0 NOSCORES match a* => [0 [a]]
		zscan z 0 match noscores => [0 []]
		zscan z 0 match b* count 100 => [0 []]
		zscan z x => ERR invalid cursor
	`)
}

func TestRankWithScore(t *testing.T) {
	converse(t, `
		zadd k 1 a 2.5 b; zrank k b withscore => [1 2.5]
		zrevrank k b WITHSCORE => [0 2.5]
		zrank k b withscores => ERR syntax error
		zrank k b withscore x => ERR wrong number of arguments for 'zrank' command`)
}
