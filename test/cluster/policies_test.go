package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/docs/examples/cart/shop"
)

const joinLibrary = `#!lua name=join
redis.register_function('join', function(keys, values)
  table.sort(values)
  return table.concat(keys, '/') .. '=' .. table.concat(values, '+')
end)`

// becomes waits until a command has an answer.
func becomes(w *world, c *redis.Client, answer string, args ...any) {
	w.t.Helper()
	w.eventually(2*time.Minute, fmt.Sprint(args, " answers ", answer), func() string {
		if got, err := c.Do(background, args...).Result(); err != nil || fmt.Sprint(got) != answer {
			return fmt.Sprint(got, " ", err)
		}
		return ""
	})
}

// makeSiblings gives a key the siblings a and b.
func makeSiblings(t *testing.T, c *redis.Client, key string) {
	do(t, c, "VSET", key, "", "a")
	do(t, c, "VSET", key, "", "b")
}

func policyCounts(machines ...*machine) (resolved, failures int64) {
	for _, m := range machines {
		st := m.status()
		resolved, failures = resolved+st.PolicyResolved, failures+st.PolicyFailures
	}
	return resolved, failures
}

func TestPoliciesResolveTheWritesOfANetworkPartition(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4", joining("n1")).up()
		all := []*machine{n1, n2, n3, n4}
		w.together(time.Minute, all...)
		time.Sleep(20 * time.Second)
		left, right := n1.client(), n3.client()
		if err := shop.Install(background, left); err != nil {
			t.Fatal(err)
		}
		do(t, left, "FUNCTION", "LOAD", joinLibrary)
		want(t, left, "OK", "CONFLICTS", "POLICY", "SET", "*", "newest")
		want(t, left, "OK", "CONFLICTS", "POLICY", "SET", "kept:*", "keep")
		want(t, right, "OK", "CONFLICTS", "POLICY", "SET", "joined:*", "FUNCTION", "JOIN")
		add := func(c *redis.Client, item string) {
			if _, err := shop.Add(background, c, "ann", item); err != nil {
				t.Fatal(err)
			}
		}
		add(left, "bread")

		for _, a := range all[:2] {
			for _, b := range all[2:] {
				w.net.CutBoth(a.ip, b.ip)
			}
		}
		time.Sleep(10 * time.Second)
		add(left, "milk")
		add(right, "eggs")
		do(t, left, "SET", "type", "text")
		for i, c := range []*redis.Client{left, right} {
			time.Sleep(time.Second)
			do(t, c, "SET", "value", i)
			do(t, c, "SET", "kept:value", i)
			do(t, c, "ZADD", "scores", 9-i, "m")
			do(t, c, "HSET", "joined:hash", "f", i, "g", i+2)
		}
		do(t, right, "SADD", "type", "m")
		w.net.HealAll()

		becomes(w, right, `["bread","eggs","milk"]`, "GET", "cart:ann")
		becomes(w, left, "[joined:hash/f=0+1 joined:hash/g=2+3]", "HMGET", "joined:hash", "f", "g")
		time.Sleep(20 * time.Second)
		becomes(w, left, "[0 [[kept:value [value]]]]", "CONFLICTS", "SCAN", 0)
		want(t, left, "1", "GET", "value")
		want(t, left, "8", "ZSCORE", "scores", "m")
		want(t, left, "set", "TYPE", "type")

		resolved, failures := policyCounts(all...)
		time.Sleep(30 * time.Second)
		if later, _ := policyCounts(all...); resolved < 6 || later != resolved || failures != 0 {
			t.Errorf("%d conflicts were resolved, then %d, and %d failed", resolved, later, failures)
		}
	})
}

func TestPoliciesAreStoredAndFindExistingConflicts(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c := n1.client()
		other := n1.client(func(o *redis.Options) { o.DB = 5 })
		makeSiblings(t, c, "k")
		makeSiblings(t, other, "k")
		do(t, c, "FUNCTION", "LOAD", `#!lua name=join
			redis.register_function('join', function(keys) return redis.call('GET', keys[1]) end)`)

		n3.kill()
		time.Sleep(3 * time.Second)
		want(t, c, "OK", "CONFLICTS", "POLICY", "SET", "k*", "FUNCTION", "join")
		want(t, c, "OK", "CONFLICTS", "POLICY", "SET", "gone", "newest")
		want(t, c, 1, "CONFLICTS", "POLICY", "DEL", "gone")
		want(t, c, 0, "CONFLICTS", "POLICY", "DEL", "gone")
		time.Sleep(30 * time.Second)
		if resolved, failures := policyCounts(n1, n2); resolved != 0 || failures != 2 {
			t.Errorf("a failing function has resolved %d conflicts and failed %d times", resolved, failures)
		}
		want(t, c, 2, "SIBLINGS", "k")
		if log := w.logs.String(); !strings.Contains(log, "a merge function cannot call commands") {
			t.Error("the failure is not in the log")
		}

		n1.kill()
		n2.kill()
		for _, m := range []*machine{n1, n2, n3} {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		w.together(30*time.Second, n1, n2, n3)
		for _, c := range clients(n1, n2, n3) {
			becomes(w, c, "[[k* function join]]", "CONFLICTS", "POLICY", "LIST")
		}
		time.Sleep(5 * time.Second)
		if _, failures := policyCounts(n1, n2, n3); failures < 2 {
			t.Errorf("after a restart, the function has failed for %d of 2 keys", failures)
		}
		c, other = n1.client(), n1.client(func(o *redis.Options) { o.DB = 5 })
		do(t, c, "FUNCTION", "LOAD", "REPLACE", joinLibrary)
		becomes(w, c, "k=a+b", "GET", "k")
		becomes(w, other, "k=a+b", "GET", "k")
	})
}

func TestPolicyCommandRefusesBadInput(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		c := n1.client()
		refused := func(c *redis.Client, prefix string, args ...any) {
			t.Helper()
			wantError(t, c, prefix, slices.Concat([]any{"CONFLICTS", "POLICY"}, args)...)
		}
		refused(c, "ERR syntax error", "SET", "k", "oldest")
		refused(c, "ERR syntax error", "SET", "k", "FUNCTION")
		refused(c, "ERR syntax error", "DEL")
		refused(c, "ERR Function not found", "SET", "k", "FUNCTION", "missing")
		refused(c, "ERR the pattern", "SET", strings.Repeat("k", 257), "keep")
		do(t, c, "ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-@admin")
		app := n1.client(func(o *redis.Options) { o.Username, o.Password = "app", "secret" })
		refused(app, "NOPERM", "SET", "k", "newest")
		want(t, c, "[]", "CONFLICTS", "POLICY", "LIST")
	})
}

func TestAReaderSeesOnlyThePoliciesOfItsKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		c := n1.client()
		runAll(t, c, "CONFLICTS POLICY SET mine:* NEWEST; CONFLICTS POLICY SET theirs:1 KEEP; "+
			"ACL SETUSER reader on >secret ~mine:* +@read")
		reader := n1.client(func(o *redis.Options) { o.Username, o.Password = "reader", "secret" })
		want(t, c, "[[theirs:1 keep] [mine:* newest]]", "CONFLICTS", "POLICIES")
		want(t, reader, "[[mine:* newest]]", "CONFLICTS", "POLICIES")
		wantError(t, reader, "NOPERM", "CONFLICTS", "POLICY", "LIST")
	})
}
