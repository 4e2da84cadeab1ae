package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// constantLibrary returns a library with one function that always returns the same text.
func constantLibrary(name, function, result string) string {
	const code = "#!lua name=%s\nredis.register_function('%s', function() return '%s' end)"
	return fmt.Sprintf(code, name, function, result)
}

func asUser(m *Machine, name string) *redis.Client {
	return m.Client(func(o *redis.Options) { o.Username, o.Password = name, "secret" })
}

func TestAUserCannotChangeThePolicyOfOtherKeys(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		admin := n1.Client()
		RunAll(t, admin, "ACL SETUSER shop on >secret ~cart:* +@all -@dangerous; "+
			"ACL SETUSER reader on >secret ~cart:* %R~price:* +@all; "+
			"ACL SETUSER pinger on >secret ~cart:* +@all (~* +ping); "+
			"ACL SETUSER pricing on >secret ~price:* +@all")
		forged := constantLibrary("prices", "PICK", "0")
		Do(t, admin, "FUNCTION", "LOAD", forged)
		forgedDump := Do(t, admin, "FUNCTION", "DUMP")
		Do(t, admin, "FUNCTION", "FLUSH")
		emptyDump := Do(t, admin, "FUNCTION", "DUMP")
		Do(t, admin, "FUNCTION", "LOAD", constantLibrary("prices", "pick", "100"))
		Want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "price:*", "FUNCTION", "pick")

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
				WantError(t, asUser(n2, name), "NOPERM", command...)
			}
		}
		MakeSiblings(t, admin, "price:1")
		Becomes(w, admin, "100", "GET", "price:1")

		shop, pricing := asUser(n2, "shop"), asUser(n2, "pricing")
		Want(t, pricing, "OK", "FUNCTION", "DELETE", "prices")
		WantError(t, shop, "NOPERM", "FUNCTION", "LOAD", constantLibrary("mine", "pick", "0"))
		Want(t, pricing, "prices", "FUNCTION", "LOAD", constantLibrary("prices", "pick", "200"))
		Want(t, pricing, "OK", "CONFLICTS", "POLICY", "SET", "price:eu:*", "FUNCTION", "pick")
		MakeSiblings(t, admin, "price:1")
		Becomes(w, admin, "200", "GET", "price:1")

		Want(t, shop, "carts", "FUNCTION", "LOAD", constantLibrary("carts", "fill", "empty"))
		WantError(t, admin, "ERR library 'carts' was loaded by", "CONFLICTS", "POLICY", "SET", "*", "FUNCTION", "fill")
		Want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "cart:*", "FUNCTION", "fill")
		Want(t, shop, "carts", "FUNCTION", "LOAD", "REPLACE", constantLibrary("carts", "fill", "full"))
		MakeSiblings(t, shop, "cart:1")
		Becomes(w, shop, "full", "GET", "cart:1")
	})
}

// The user's node has not heard of the policy, so it cannot refuse the library.
func TestALibraryMergesOnlyTheKeysOfItsAuthor(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		admin := n1.Client()
		RunAll(t, admin, "ACL SETUSER shop on >secret ~cart:* +@all -@dangerous")
		honest := constantLibrary("prices", "pick", "100")
		Do(t, admin, "FUNCTION", "LOAD", honest)
		w.Net.CutBoth(n1.IP, n3.IP)
		w.Net.CutBoth(n2.IP, n3.IP)
		time.Sleep(10 * time.Second)
		Want(t, admin, "OK", "CONFLICTS", "POLICY", "SET", "price:*", "FUNCTION", "pick")
		Want(t, asUser(n3, "shop"), "prices", "FUNCTION", "LOAD", "REPLACE", constantLibrary("prices", "pick", "0"))
		w.Net.HealAll()
		for _, c := range Clients(n1, n2) {
			Becomes(w, c, "0", "FCALL", "pick", 0)
		}

		MakeSiblings(t, admin, "price:1")
		time.Sleep(20 * time.Second)
		Want(t, admin, 2, "SIBLINGS", "price:1")
		if !strings.Contains(w.Logs.String(), "was loaded by a user without read and write access to the key") {
			t.Error("the cause is not in the log")
		}
		Do(t, admin, "FUNCTION", "LOAD", "REPLACE", honest)
		Becomes(w, admin, "100", "GET", "price:1")
	})
}
