package types

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// For any commands, a collection in the large representation gives the same replies as in the small one, and has the
// same contents afterwards.
func TestLargeCollectionsAnswerAsSmallOnes(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 5))
		small, large := newStore(t), newStore(t)
		large.large = true
		families := []func(*rand.Rand) string{hashCommand, setCommand, sortedSetCommand, listCommand, streamCommand}
		family := families[seed%uint64(len(families))]
		for step := range 1500 {
			line := family(r)
			words := strings.Fields(line)
			want, got := small.do(words[0], "k", words[1:]...), large.do(words[0], "k", words[1:]...)
			if unordered := strings.Contains(" smembers hgetall hkeys hvals ",
				words[0]); got != want && !(unordered && sameWords(got, want)) {
				t.Fatalf("seed %d step %d: %s\n   large %.300s\n   small %.300s", seed, step, line, got, want)
			}
			if step%50 == 0 {
				sameContents(t, small.rows["k"], large.rows["k"].Flat())
			}
			small.now, large.now = small.now+int64(step%3), large.now+int64(step%3)
		}
		if large.rows["k"].Elements.Len() < 100 {
			t.Errorf("seed %d: only %d elements at the end", seed, large.rows["k"].Elements.Len())
		}
	}
}

// Large collections expire like small ones, with the same events, whichever command first sees the expiry.
func TestLargeCollectionsExpireAsSmallOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 5))
	others := func(r *rand.Rand) string {
		return pick(r, "incr", "get", "set v nx", "append v", "del", "persist", "pexpire 5", "siblings", "dump")
	}
	families := []func(*rand.Rand) string{hashCommand, setCommand, sortedSetCommand, listCommand, streamCommand, others}
	for round := range 600 {
		small, large := newStore(t), newStore(t)
		large.large = true
		both := func(line string) {
			words, got := strings.Fields(line), [2]string{}
			for i, s := range []*store{small, large} {
				s.call.Rules.Events = AllEvents | NewEvents
				got[i] = fmt.Sprint(s.do(words[0], "k", words[1:]...), s.call.Events)
			}
			if got[0] != got[1] {
				t.Fatalf("round %d: %s\n   large %.300s\n   small %.300s", round, line, got[1], got[0])
			}
		}
		both([]string{"hset a 1 b 2", "sadd a b", "zadd 1 a 2 b", "rpush a b", "xadd * a b"}[round%5])
		both("pexpire 10")
		small.now, large.now = small.now+10, large.now+10
		both(families[r.IntN(len(families))](r))
		both("pttl")
		both("type")
		if small.do("type", "k") != "string" {
			sameContents(t, small.rows["k"], large.rows["k"].Flat())
		}
	}
}

// Geospatial searches agree in both representations, even if tiles are so large that one is its own neighbor.
func TestLargeCollectionsAreSearchedAsSmallOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 5))
	small, large := newStore(t), newStore(t)
	large.large = true
	place := func() string { return fmt.Sprint(r.IntN(359)-179, " ", r.IntN(169)-84) }
	for i := range 1000 {
		line := fmt.Sprint("geoadd k ", place(), " m", i)
		if i > 300 {
			line = fmt.Sprint("geosearch k fromlonlat ", place(), " byradius ", 100<<r.IntN(9), " km",
				[]string{"", " desc", " count 3", " count 3 any", " count 9 any asc"}[r.IntN(5)])
		}
		words := strings.Fields(line)
		if want, got := small.do(words[0], "k", words[2:]...), large.do(words[0], "k", words[2:]...); got != want {
			t.Fatalf("%s\n   large %.300s\n   small %.300s", line, got, want)
		}
	}
}

func sameContents(t *testing.T, a, b causal.Row) {
	t.Helper()
	payloads := map[string]int64{} // by name and value
	text := func(v *causal.Version) string { name, value := v.Element(); return string(name) + "=" + string(value) }
	for i := range a.Versions {
		if v := &a.Versions[i]; v.Kind != causal.KindTombstone {
			payloads[text(v)] = v.Expiry
		}
	}
	for i := range b.Versions {
		v := &b.Versions[i]
		if end, ok := payloads[text(v)]; v.Kind != causal.KindTombstone && (!ok || end != v.Expiry) {
			t.Fatalf("%q ends at %d, must end at %d, %v", v.Payload, v.Expiry, end, ok)
		}
		delete(payloads, text(v))
	}
	if len(payloads) > 0 || a.Vector.CoversAll(b.Vector) != b.Vector.CoversAll(a.Vector) {
		t.Fatalf("%d elements are missing, vectors %v and %v", len(payloads), a.Vector, b.Vector)
	}
}

func pick(r *rand.Rand, lines ...string) string {
	line := lines[r.IntN(len(lines))]
	for strings.Contains(line, "N") { // a name
		line = strings.Replace(line, "N", fmt.Sprint("name", r.IntN(600)), 1)
	}
	for strings.Contains(line, "S") { // a score or an index
		line = strings.Replace(line, "S", fmt.Sprint(r.IntN(200)-40), 1)
	}
	return line
}

func hashCommand(r *rand.Rand) string {
	return pick(r, "hset N S N S", "hset N S N S N S", "hset N S", "hdel N N", "hget N", "hmget N N N", "hgetall",
		"hlen", "hexists N", "hkeys",
		"hincrby N S", "hsetnx N S", "hstrlen N", "hincrbyfloat N 0.5", "hset N S N S N S N S", "pexpire 100000",
		"persist", "ttl", "type")
}

func setCommand(r *rand.Rand) string {
	return pick(r, "sadd N N N", "sadd N", "sadd N N N N N", "srem N N", "sismember N", "smismember N N", "scard",
		"smembers", "exists")
}

func sortedSetCommand(r *rand.Rand) string {
	return pick(r, "zadd S N S N", "zadd S N S N S N", "zadd gt ch S N S N", "zadd nx S N", "zadd xx S N",
		"zincrby S N", "zrem N N", "zscore N", "zrank N",
		"zrevrank N", "zcard", "zcount S S", "zcount (S +inf", "zrange S S", "zrange 0 -1 withscores",
		"zrevrange S S withscores", "zrangebyscore S S limit 2 5",
		"zrevrangebyscore S S limit 1 7", "zrange (S S byscore", "zrange S (S byscore rev limit 0 3", "zpopmin",
		"zpopmax 2", "zmscore N N",
		"zremrangebyrank 3 4", "zremrangebyscore 77 78", "zrangebylex - + limit 0 4", "zlexcount [N +",
		"zadd S N S N S N S N", "zadd S N S N S N S N")
}

func listCommand(r *rand.Rand) string {
	return pick(r, "lpush S S", "rpush S S S", "rpush S", "lpop", "rpop 2", "llen", "lindex S", "lrange S S",
		"lrange 0 -1", "lset S S", "linsert before S S",
		"linsert after S S", "lrem 1 S", "lrem -2 S", "ltrim 1 -2", "lpos S", "lpos S rank -2 count 3",
		"lpush S S S S S", "rpush S S S S")
}

func streamCommand(r *rand.Rand) string {
	return pick(r, "xadd * f S", "xadd * f S", "xadd * f S", "xadd * f S g N", "xadd nomkstream * a N", "xlen",
		"xrange - +", "xrevrange + - count 3",
		"xrange - + count 5", "xtrim maxlen 300", "xadd maxlen ~ 400 * f S", "xrange 1700000000100 +",
		"xrevrange 1700000001000 1700000000100 count 4")
}
