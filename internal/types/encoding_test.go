package types

import (
	"fmt"
	"strings"
	"testing"
)

// The cases are just within and just beyond the default limits of Redis 7.4.
func TestEncodingsOfSetsAndLists(t *testing.T) {
	for _, x := range []struct {
		add, format string
		n           int
		want        string
	}{
		{"sadd", "%d", 512, "intset"}, {"sadd", "%d", 513, "hashtable"},
		{"sadd", "m%d", 128, "listpack"}, {"sadd", "m%d", 129, "hashtable"},
		{"sadd", "%064d", 1, "listpack"}, {"sadd", "%065d", 1, "hashtable"},
		{"rpush", "%d", 2770, "listpack"}, {"rpush", "%d", 2772, "quicklist"},
		{"rpush", "%0100d", 79, "listpack"}, {"rpush", "%0100d", 80, "quicklist"},
	} {
		for _, large := range []bool{false, true} {
			s := newStore(t)
			s.large = large
			items := make([]string, x.n)
			for i := range items {
				items[i] = fmt.Sprintf(x.format, i)
			}
			s.do(x.add, "k", items...)
			if got := strings.Trim(show(s.try("object|encoding", "k", "k").Reply), `"`); got != x.want {
				t.Errorf("%s of %d times %s: got %s, want %s", x.add, x.n, x.format, got, x.want)
			}
		}
	}
}
