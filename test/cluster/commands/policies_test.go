package commands

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/docs/examples/cart/shop"
	. "shoal/test/cluster"
)

func TestPoliciesResolveTheWritesOfANetworkPartition(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1")).Up()
		all := []*Machine{n1, n2, n3, n4}
		w.Together(time.Minute, all...)
		time.Sleep(20 * time.Second)
		left, right := n1.Client(), n3.Client()
		if err := shop.Install(Background, left); err != nil {
			t.Fatal(err)
		}
		Do(t, left, "FUNCTION", "LOAD", JoinLibrary)
		Want(t, left, "OK", "CONFLICTS", "POLICY", "SET", "*", "newest")
		Want(t, left, "OK", "CONFLICTS", "POLICY", "SET", "kept:*", "keep")
		Want(t, right, "OK", "CONFLICTS", "POLICY", "SET", "joined:*", "FUNCTION", "JOIN")
		add := func(c *redis.Client, item string) {
			if _, err := shop.Add(Background, c, "ann", item); err != nil {
				t.Fatal(err)
			}
		}
		add(left, "bread")

		for _, a := range all[:2] {
			for _, b := range all[2:] {
				w.Net.CutBoth(a.IP, b.IP)
			}
		}
		time.Sleep(10 * time.Second)
		add(left, "milk")
		add(right, "eggs")
		Do(t, left, "SET", "type", "text")
		for i, c := range []*redis.Client{left, right} {
			time.Sleep(time.Second)
			Do(t, c, "SET", "value", i)
			Do(t, c, "SET", "kept:value", i)
			Do(t, c, "ZADD", "scores", 9-i, "m")
			Do(t, c, "HSET", "joined:hash", "f", i, "g", i+2)
		}
		Do(t, right, "SADD", "type", "m")
		w.Net.HealAll()

		Becomes(w, right, `["bread","eggs","milk"]`, "GET", "cart:ann")
		Becomes(w, left, "[joined:hash/f=0+1 joined:hash/g=2+3]", "HMGET", "joined:hash", "f", "g")
		time.Sleep(20 * time.Second)
		Becomes(w, left, "[0 [[kept:value [value]]]]", "CONFLICTS", "SCAN", 0)
		Want(t, left, "1", "GET", "value")
		Want(t, left, "8", "ZSCORE", "scores", "m")
		Want(t, left, "set", "TYPE", "type")

		resolved, failures := PolicyCounts(all...)
		time.Sleep(30 * time.Second)
		if later, _ := PolicyCounts(all...); resolved < 6 || later != resolved || failures != 0 {
			t.Errorf("%d conflicts were resolved, then %d, and %d failed", resolved, later, failures)
		}
	})
}

func TestPoliciesAreStoredAndFindExistingConflicts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := n1.Client()
		other := n1.Client(func(o *redis.Options) { o.DB = 5 })
		MakeSiblings(t, c, "k")
		MakeSiblings(t, other, "k")
		Do(t, c, "FUNCTION", "LOAD", `#!lua name=join
			redis.register_function('join', function(keys) return redis.call('GET', keys[1]) end)`)

		n3.Kill()
		time.Sleep(3 * time.Second)
		Want(t, c, "OK", "CONFLICTS", "POLICY", "SET", "k*", "FUNCTION", "join")
		Want(t, c, "OK", "CONFLICTS", "POLICY", "SET", "gone", "newest")
		Want(t, c, 1, "CONFLICTS", "POLICY", "DEL", "gone")
		Want(t, c, 0, "CONFLICTS", "POLICY", "DEL", "gone")
		time.Sleep(30 * time.Second)
		if resolved, failures := PolicyCounts(n1, n2); resolved != 0 || failures != 2 {
			t.Errorf("a failing function has resolved %d conflicts and failed %d times", resolved, failures)
		}
		Want(t, c, 2, "SIBLINGS", "k")
		if log := w.Logs.String(); !strings.Contains(log, "a merge function cannot call commands") {
			t.Error("the failure is not in the log")
		}

		n1.Kill()
		n2.Kill()
		for _, m := range []*Machine{n1, n2, n3} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		w.Together(30*time.Second, n1, n2, n3)
		for _, c := range Clients(n1, n2, n3) {
			Becomes(w, c, "[[k* function join]]", "CONFLICTS", "POLICY", "LIST")
		}
		time.Sleep(5 * time.Second)
		if _, failures := PolicyCounts(n1, n2, n3); failures < 2 {
			t.Errorf("after a restart, the function has failed for %d of 2 keys", failures)
		}
		c, other = n1.Client(), n1.Client(func(o *redis.Options) { o.DB = 5 })
		Do(t, c, "FUNCTION", "LOAD", "REPLACE", JoinLibrary)
		Becomes(w, c, "k=a+b", "GET", "k")
		Becomes(w, other, "k=a+b", "GET", "k")
	})
}

func TestPolicyCommandRefusesBadInput(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		refused := func(c *redis.Client, prefix string, args ...any) {
			t.Helper()
			WantError(t, c, prefix, slices.Concat([]any{"CONFLICTS", "POLICY"}, args)...)
		}
		refused(c, "ERR syntax error", "SET", "k", "oldest")
		refused(c, "ERR syntax error", "SET", "k", "FUNCTION")
		refused(c, "ERR syntax error", "DEL")
		refused(c, "ERR Function not found", "SET", "k", "FUNCTION", "missing")
		refused(c, "ERR the pattern", "SET", strings.Repeat("k", 257), "keep")
		Do(t, c, "ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-@admin")
		app := n1.Client(func(o *redis.Options) { o.Username, o.Password = "app", "secret" })
		refused(app, "NOPERM", "SET", "k", "newest")
		Want(t, c, "[]", "CONFLICTS", "POLICY", "LIST")
	})
}

func TestAReaderSeesOnlyThePoliciesOfItsKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client()
		RunAll(t, c, "CONFLICTS POLICY SET mine:* NEWEST; CONFLICTS POLICY SET theirs:1 KEEP; "+
			"ACL SETUSER reader on >secret ~mine:* +@read")
		reader := n1.Client(func(o *redis.Options) { o.Username, o.Password = "reader", "secret" })
		Want(t, c, "[[theirs:1 keep] [mine:* newest]]", "CONFLICTS", "POLICIES")
		Want(t, reader, "[[mine:* newest]]", "CONFLICTS", "POLICIES")
		WantError(t, reader, "NOPERM", "CONFLICTS", "POLICY", "LIST")
	})
}
