package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// constantLibrary returns a library with one function that always returns the same text.
func constantLibrary(name, function, result string) string {
	const code = "#!lua name=%s\nredis.register_function('%s', function() return '%s' end)"
	return fmt.Sprintf(code, name, function, result)
}

func asUser(m *machine, name string) *redis.Client {
	return m.client(func(o *redis.Options) { o.Username, o.Password = name, "secret" })
}

func TestAUserCannotChangeThePolicyOfOtherKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, _ := w.three()
		admin := n1.client()
		runAll(t, admin, "ACL SETUSER shop on >secret ~cart:* +@all -@dangerous; "+
			"ACL SETUSER reader on >secret ~cart:* %R~price:* +@all; "+
			"ACL SETUSER pinger on >secret ~cart:* +@all (~* +ping); "+
			"ACL SETUSER pricing on >secret ~price:* +@all")
		forged := constantLibrary("prices", "PICK", "0")
		do(t, admin, "FUNCTION", "LOAD", forged)
		forgedDump := do(t, admin, "FUNCTION", "DUMP")
		do(t, admin, "FUNCTION", "FLUSH")
		emptyDump := do(t, admin, "FUNCTION", "DUMP")
		do(t, admin, "FUNCTION", "LOAD", constantLibrary("prices", "pick", "100"))
		want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "price:*", "FUNCTION", "pick")

		for _, name := range []string{"shop", "reader", "pinger"} {
			for _, command := range [][]any{
				{"FUNCTION", "LOAD", "REPLACE", forged},
				{"FUNCTION", "LOAD", "REPLACE", constantLibrary("prices", "other", "0")},
				{"FUNCTION", "DELETE", "prices"},
				{"FUNCTION", "FLUSH"},
				{"FUNCTION", "RESTORE", forgedDump, "REPLACE"},
				{"FUNCTION", "RESTORE", emptyDump, "FLUSH"},
				{"CONFLICTS", "POLICY", "SET", "price:1", "KEEP"},
				{"CONFLICTS", "POLICY", "SET", "*", "NEWEST"},
				{"CONFLICTS", "POLICY", "DEL", "price:*"},
			} {
				wantError(t, asUser(n2, name), "NOPERM", command...)
			}
		}
		makeSiblings(t, admin, "price:1")
		becomes(w, admin, "100", "GET", "price:1")

		shop, pricing := asUser(n2, "shop"), asUser(n2, "pricing")
		want(t, pricing, "OK", "FUNCTION", "DELETE", "prices")
		wantError(t, shop, "NOPERM", "FUNCTION", "LOAD", constantLibrary("mine", "pick", "0"))
		want(t, pricing, "prices", "FUNCTION", "LOAD", constantLibrary("prices", "pick", "200"))
		want(t, pricing, "OK", "CONFLICTS", "POLICY", "SET", "price:eu:*", "FUNCTION", "pick")
		makeSiblings(t, admin, "price:1")
		becomes(w, admin, "200", "GET", "price:1")

		want(t, shop, "carts", "FUNCTION", "LOAD", constantLibrary("carts", "fill", "empty"))
		wantError(t, admin, "ERR library 'carts' was loaded by", "CONFLICTS", "POLICY", "SET", "*", "FUNCTION", "fill")
		want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "cart:*", "FUNCTION", "fill")
		want(t, shop, "carts", "FUNCTION", "LOAD", "REPLACE", constantLibrary("carts", "fill", "full"))
		makeSiblings(t, shop, "cart:1")
		becomes(w, shop, "full", "GET", "cart:1")
	})
}

// The user's node has not heard of the policy, so it cannot refuse the library.
func TestALibraryMergesOnlyTheKeysOfItsAuthor(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		admin := n1.client()
		runAll(t, admin, "ACL SETUSER shop on >secret ~cart:* +@all -@dangerous")
		honest := constantLibrary("prices", "pick", "100")
		do(t, admin, "FUNCTION", "LOAD", honest)
		w.net.CutBoth(n1.ip, n3.ip)
		w.net.CutBoth(n2.ip, n3.ip)
		time.Sleep(10 * time.Second)
		want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "price:*", "FUNCTION", "pick")
		want(t, asUser(n3, "shop"), "prices", "FUNCTION", "LOAD", "REPLACE", constantLibrary("prices", "pick", "0"))
		w.net.HealAll()
		for _, c := range clients(n1, n2) {
			becomes(w, c, "0", "FCALL", "pick", 0)
		}

		makeSiblings(t, admin, "price:1")
		time.Sleep(20 * time.Second)
		want(t, admin, 2, "SIBLINGS", "price:1")
		if !strings.Contains(w.logs.String(), "was loaded by a user without read and write access to the key") {
			t.Error("the cause is not in the log")
		}
		do(t, admin, "FUNCTION", "LOAD", "REPLACE", honest)
		becomes(w, admin, "100", "GET", "price:1")
	})
}
