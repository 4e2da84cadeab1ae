package sites

import (
	"fmt"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// A client reads in one site and writes in the other, which the last write that it has read has not reached.
func TestAContextFromAnotherSiteRemovesWhatItCovers(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		eu, us := x.ClientsIn("eu")[0], x.ClientsIn("us")[0]
		contextOf := func(args ...any) string {
			t.Helper()
			reply, err := eu.Do(Background, append([]any{"VGET"}, args...)...).Slice()
			if err != nil {
				t.Fatal(err)
			}
			return fmt.Sprint(reply[0])
		}
		Do(t, eu, "INCRBY", "counter", 10)
		Do(t, eu, "HSET", "hash", "f", "old", "g", "kept")
		time.Sleep(time.Second)
		x.CutOff("us")
		awaitCut(x)
		Do(t, eu, "INCRBY", "counter", 5)
		Do(t, eu, "HSET", "hash", "f", "read")
		Do(t, eu, "SET", "deleted", "read")
		Do(t, eu, "SET", "replaced", "read")
		Do(t, us, "VSET", "replaced", contextOf("replaced"), "new")
		waiting := [][]any{
			{"VSET", "counter", contextOf("counter"), 100},
			{"VSET", "hash", contextOf("hash", "FIELD", "f"), "new", "FIELD", "f"},
			{"VDEL", "deleted", contextOf("deleted")},
		}
		for _, args := range waiting {
			WantError(t, us, "TRYAGAIN the context includes writes", args...)
		}
		x.Net.HealAll()
		time.Sleep(30 * time.Second)
		for _, args := range waiting {
			Do(t, us, args...)
		}
		Do(t, eu, "INCR", "counter")
		time.Sleep(time.Second)
		for _, m := range x.All {
			Want(t, m.Client(), "101", "GET", "counter")
			Want(t, m.Client(), "[new kept]", "HMGET", "hash", "f", "g")
			Want(t, m.Client(), "1", "SIBLINGS", "hash", "FIELD", "f")
			Want(t, m.Client(), "0", "EXISTS", "deleted")
			Want(t, m.Client(), "1", "SIBLINGS", "replaced")
		}
	})
}
