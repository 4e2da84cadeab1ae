package script

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// needsMajority runs a script on the key k, which the commands of setup have created, and reports whether its write is
// a compare-and-swap. Every script must write and return 1.
func needsMajority(t *testing.T, setup, text, arguments string) bool {
	t.Helper()
	key := []byte("k")
	rules := &types.Rules{Level: ring.LatestLevel}
	rules.Scripts = &Evaluator{
		Compile: Compile, Limits: Limits{Steps: 1 << 20, Bytes: 1 << 20},
	}
	s, row := &types.Space{Rules: rules}, causal.Row{}
	snapshot := types.Snapshot{Now: 1_700_000_000_000, Last: causal.Dot{Actor: 1}}
	run := func(words ...string) {
		s.Begin(ring.SlotOf(key), snapshot)
		s.AddRow(key, row)
		var args [][]byte
		for _, w := range words[1:] {
			args = append(args, []byte(w))
		}
		s.Run(types.Named(words[0]), key, args)
		changes := s.Changes()
		if s.Reply.Form == types.Error || len(changes) != 1 {
			t.Fatalf("%v: %+v, %d changes", words, s.Reply, len(changes))
		}
		row, snapshot.Last, snapshot.HLC = changes[0].After, changes[0].Dots[len(changes[0].Dots)-1], s.Stamp()
		snapshot.Now += 10
	}
	for command := range strings.SplitSeq(setup, ";") {
		run(strings.Fields(command)...)
	}
	text = "local k, call = KEYS[1], redis.call " + text
	run(append([]string{"eval", text, "1", "k"}, strings.Fields(arguments)...)...)
	if s.Reply.Int != 1 {
		t.Fatalf("%s: %+v", text, s.Reply)
	}
	return s.Swaps && s.Conditional
}

func TestARenewalThatDependsOnTheHolderNeedsAMajority(t *testing.T) {
	const lock, extend = "set me px 5000", " then return call('pexpire', k, 9000) end"
	const hash = "; pexpire 5000"
	for _, x := range []struct{ name, setup, text, args string }{
		{"PEXPIRE", lock, "if call('get', k) == ARGV[1]" + extend, "me"},
		{"PEXPIREAT with the same deadline", lock,
			"if call('get', k) == ARGV[1] then return call('pexpireat', k, call('pexpiretime', k)) end", "me"},
		{"PERSIST", lock, "if call('get', k) == ARGV[1] then return call('persist', k) end", "me"},
		{"SET of the same token", lock,
			"if call('get', k) == ARGV[1] then call('set', k, ARGV[1], 'px', 9000) return 1 end", "me"},
		{"SET of the same large string", "set " + strings.Repeat("x", causal.LargeString) + " px 5000" + hash,
			"local v = call('get', k) if v ~= ARGV[1] then call('set', k, v, 'px', 9000) return 1 end", "you"},
		{"GETEX", lock, "if call('getex', k, 'px', 9000) == ARGV[1] then return 1 end", "me"},
		{"MGET", lock, "if call('mget', k)[1] == ARGV[1]" + extend, "me"},
		{"a token in the text", lock, "if call('get', k) == 'me'" + extend, ""},
		{"a numeric token", "set 42 px 5000", "if tonumber(call('get', k)) == tonumber(ARGV[1])" + extend, "42"},
		{"a token in JSON", `set {"owner":"me"} px 5000`,
			"if cjson.decode(call('get', k)).owner == ARGV[1]" + extend, "me"},
		{"a token that is searched for", "set me@host px 5000", "if call('get', k):find(ARGV[1])" + extend, "me"},
		{"a token before new metadata", "set me:old px 5000",
			"if call('getrange', k, 0, 1) == ARGV[1] then call('set', k, 'me:new', 'px', 9000) return 1 end", "me"},
		{"a token that is part of an argument", "set token:old px 5000",
			"if call('getrange', k, 0, 4) == ARGV[1]:sub(1, 5) then call('mset', k, ARGV[1]) " + extend[6:],
			"token:new"},
		{"a numbered permit", "zadd 1 token_0" + hash,
			"if call('zscore', k, ARGV[1] .. '_0') then call('zadd', k, 2, 'token_0') " + extend[6:], "token"},
		{"a field named after the holder", "hset me 1" + hash, "if call('hexists', k, ARGV[1]) == 1" + extend, "me"},
		{"a reentrant lock", "hset me 1" + hash,
			"if call('hexists', k, ARGV[1]) == 1 then call('hincrby', k, ARGV[1], 1) " + extend[6:], "me"},
		{"a read lock", "hset mode read me 1" + hash, "if call('hget', k, ARGV[1]) ~= false" + extend, "me"},
		{"an owner field", "hset owner me" + hash, "if call('hget', k, 'owner') == ARGV[1]" + extend, "me"},
		{"an owner among fields", "hset owner me n 1" + hash,
			"if call('hmget', k, 'n', 'owner')[2] == ARGV[1]" + extend, "me"},
		{"the TTL of a field", "hsetex px 5000 fields 1 job me",
			"if call('hget', k, 'job') == ARGV[1] then return call('hpexpire', k, 9000, 'fields', 1, 'job')[1] end",
			"me"},
		{"a member of a set", "sadd me" + hash, "if call('sismember', k, ARGV[1]) == 1" + extend, "me"},
		{"a member of a sorted set", "zadd 1 me" + hash,
			"if call('zscore', k, ARGV[1]) then call('zadd', k, 2, ARGV[1]) " + extend[6:], "me"},
	} {
		if !needsMajority(t, x.setup, x.text, x.args) {
			t.Errorf("%s: the renewal needs no majority", x.name)
		}
	}
}

func TestRateLimitersAndSessionsNeedNoMajority(t *testing.T) {
	const ttl, expire = "; expire 60", " return call('expire', k, 60)"
	for _, x := range []struct{ name, setup, text, args string }{
		{"a counter", "incr" + ttl, "if call('get', k) ~= ARGV[1] then call('incr', k) end" + expire, "10"},
		{"a counter at its limit", "incrby 10" + ttl,
			"if call('get', k) ~= ARGV[1] then call('incr', k) end" + expire, "10"},
		{"a number that counts down", "set 10 ex 60",
			"if call('get', k) == ARGV[1] then call('decr', k) end" + expire, "10"},
		{"an arrival time", "set 1000 ex 60",
			"local at = call('get', k) if at ~= ARGV[1] then call('set', k, at + 1, 'ex', 61) end return 1", "1001"},
		{"a token bucket", "hset tokens 5 at 100" + ttl,
			"if call('hmget', k, 'tokens', 'at')[2] == ARGV[1] then call('hset', k, 'tokens', 4) end" + expire,
			"100"},
		{"an empty token bucket", "hset tokens 0 at 100" + ttl,
			"if call('hget', k, 'tokens') == false then return 0 end" + expire, "100 0"},
		{"a count for each user", "hset ann 1" + ttl,
			"if tonumber(call('hget', k, ARGV[1])) < 5 then call('hincrby', k, ARGV[1], 1) end" + expire, "ann"},
		{"a full sliding window", "zadd 1 a" + ttl,
			"if call('zcard', k) ~= tonumber(ARGV[1]) then call('zadd', k, 2, ARGV[2]) end" + expire, "1 b"},
		{"a sliding session", "set data ex 60", "if call('get', k) == false then return 0 end" + expire, "60"},
		{"a key without a TTL", "set me", "if call('get', k) ~= ARGV[1] then return 0 end" + expire, "me"},
		{"a release", "set me ex 60", "if call('get', k) == ARGV[1] then return call('pexpire', k, 0) end", "me"},
	} {
		if needsMajority(t, x.setup, x.text, x.args) {
			t.Errorf("%s needs a majority", x.name)
		}
	}
}
