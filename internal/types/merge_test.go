package types

import (
	"strings"
	"testing"

	"shoal/internal/causal"
)

// These cases follow the table of merge rules in docs/merging.md. Both sides have seen the commands before the network
// partition, and the right side writes slightly later.
func TestMergeRules(t *testing.T) {
	for _, x := range []struct{ before, left, right, look, want string }{
		{"set 1", "del", "set 2", "get", `"2"`},
		{"hset a 1 b 1", "del", "hset c 2", "hgetall", "[c:2]"},
		{"hset a 1 b 1", "expire 100", "hdel a", "hgetall", "[b:1]"},
		{"hset a 1", "expire 100", "del", "exists", "0"},
		{"set 1", "expire 100", "del", "ttl", "-2"},
		{"hset a 1", "expire 100", "hset b 2", "ttl", "100"},
		{"", "hset a 1", "set v", "type", "string"},
		{"", "set v", "hset a 1", "type", "hash"},
		{"set 1", "append x", "set 2", "get", `"2"`},
		{"set 1", "append x", "set 2", "siblings", "2"},
		{"set 1", "incr", "incr", "get", `"3"`},
		{"", "pfadd a b", "pfadd b c", "pfcount", "3"},
		{"hset a 1", "hset b 2", "hset c 3", "hlen", "3"},
		{"hset a 1", "hset a 2", "hset a 3", "hget a", `"3"`},
		{"hset a 1", "hset a 2", "hset a 3", "siblings field a", "2"},
		{"hset a 1", "hincrby a 1", "hincrby a 1", "hget a", `"3"`},
		{"", "hincrby a 5", "hincrby a 1", "hget a", `"6"`},
		{"hincrby a 5", "hincrby a 1", "hincrbyfloat a 0.5", "hget a", `"6.5"`},
		{"hincrby a 5", "hdel a", "hincrby a 1", "hget a", `"6"`},
		{"hincrby a 5", "hset a 1", "hincrby a 1", "hget a", `"6"`},
		{"hincrby a 5", "hincrby a 1", "hset a 1", "hget a", `"1"`},
		{"zadd 1 a", "zincrby 2 a", "zincrby 0.5 a", "zscore a", "3.5"},
		{"zadd 1 a 2 b", "zincrby 2 a", "zincrby 3 a", "zrange 0 -1 withscores", "[b:2 a:6]"},
		{"hset a 1 b 1", "hset a 2", "hdel a", "hget a", `"2"`},
		{"sadd b", "sadd a", "srem a", "smembers", "[b a]"},
		{"sadd a b", "srem a", "sadd a", "smembers", "[b]"}, // the member existed, so nothing was added
		{"sadd a b", "spop 1", "spop 2", "exists", "0"},
		{"zadd 1 a", "zadd 2 a", "zadd 3 a", "zscore a", "3"},
		{"zadd 1 a 1 b", "zadd 2 a", "zrem a", "zscore a", "2"},
		{"rpush a", "rpush b c", "rpush d e", "lrange 0 -1", "[a b c d e]"},
		{"rpush a b c", "lpop", "lpop", "lrange 0 -1", "[b c]"},
		{"rpush a b c", "lset 0 x", "lpop", "lrange 0 -1", "[x b c]"},
	} {
		for _, large := range []bool{false, true} {
			a, b := sides(t)
			a.large, b.large = large, large
			run := func(s *store, command string) string {
				words := strings.Fields(command)
				switch {
				case len(words) == 0:
					return ""
				case Named(words[0]).Command().Across != nil:
					return s.across(words[0] + " k")
				}
				got := s.do(words[0], "k", words[1:]...)
				if strings.HasPrefix(got, "*") {
					got, _ = showTree([]byte(got))
				}
				return got
			}
			run(a, x.before)
			meet("k", a, b)
			b.now++
			run(a, x.left)
			b.now++
			run(b, x.right)
			meet("k", a, b)
			if left, right := run(a, x.look), run(b, x.look); left != x.want || right != x.want ||
				!causal.Same(a.rows["k"], b.rows["k"]) {
				t.Errorf("%s, then %s | %s: %s is %s and %s instead of %s",
					x.before, x.left, x.right, x.look, left, right, x.want)
			}
		}
	}
}
