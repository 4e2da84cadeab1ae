package types

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"shoal/ring"
)

func TestNamedKeys(t *testing.T) {
	words := func(s string) [][]byte { return bytes.Fields([]byte(s)) }
	in1 := func(key string) string { return string(ring.AppendInDatabase(nil, 1, []byte(key))) }
	var g Group
	g.Unless([]byte("watched"), []byte("mark"))
	g.Add(Named("set"), []byte("a"), words("value"))
	g.Add(Named("eval"), []byte("b"), words("source 2 b c argument"))
	wrapper, wrapped, _ := BySHA(g.Code, g.Args, func(arg []byte) []byte {
		return map[string][]byte{"source": []byte("sha")}[string(arg)]
	}, nil, nil)
	for _, c := range []struct {
		code Code
		key  string
		args [][]byte
		want string
	}{
		{Named("set"), "a", words("value"), "a"},
		{Named("sunionstore"), "a", words("a b c"), "a b c"},
		{Named("eval"), "a", words("source 2 a b argument"), "a b"},
		{Named("eval"), "a", words("source 9 b"), "a"},
		{Named("fcall"), "a", words("library function 2 a b argument"), "a b"},
		{Named("eval"), in1("a"), words("source 2 a b"), in1("a") + " " + in1("b")},
		{g.Code, "a", g.Args, "watched a b c"},
		{wrapper, "a", wrapped, "watched a b c"},
		{g.Code, "a", g.Args[:len(g.Args)-1], "watched a"},
	} {
		var got []string
		NamedKeys(c.code, []byte(c.key), c.args, func(key []byte, _ Code, _ [][]byte) {
			got = append(got, string(key))
		})
		if got := strings.Join(slices.Compact(got), " "); got != c.want {
			t.Errorf("%q: got %q, want %q", c.args, got, c.want)
		}
	}
}
