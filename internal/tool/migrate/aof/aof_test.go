package aof

import (
	"fmt"
	"strings"
	"testing"

	"shoal/test/resptest"
)

func encode(commands ...string) (text string) {
	for _, c := range commands {
		text += string(resptest.Request(strings.Fields(c)...))
	}
	return text
}

func TestEachSkipsAnnotations(t *testing.T) {
	text := "RDB#TS:1\r\n" + encode("SET k v") + "#TS:2\r\n" + encode("DEL k")
	var got string
	err := Each(strings.NewReader(text), 3, int64(len(text)), func(args [][]byte, end int64) error {
		got += fmt.Sprintf("%s %d;", args, end)
		return nil
	})
	if want := "[SET k v] 37;[DEL k] 64;"; err != nil || got != want {
		t.Errorf("got %s, error %v, want %s", got, err, want)
	}
}

func TestATornTailIsDroppedWithItsTransaction(t *testing.T) {
	first := encode("SET a 1")
	text := first + encode("MULTI", "INCR a", "INCR b", "exec")
	for size := range len(text) + 1 {
		want := 0
		for _, complete := range []int{len(first), len(text)} {
			if size >= complete {
				want = complete
			}
		}
		if end, err := CompleteEnd(strings.NewReader(text), 0, int64(size)); err != nil || end != int64(want) {
			t.Errorf("%d bytes: end %d, error %v, want %d", size, end, err, want)
		}
	}
}

func TestCorruptionIsNotATornTail(t *testing.T) {
	for _, tail := range []string{
		"\x00\x00\x00", "*0\r\n", "*-1\r\n", "*99999999999\r\n", "*1\n", "*1\r\n:1\r\n", "*1\r\n$-1\r\n",
		"*1\r\n$9999999999\r\n", "*1\r\n$1\r\nabc\r\n", "#" + strings.Repeat("x", 2*bufferSize),
	} {
		text := encode("PING") + tail
		_, err := CompleteEnd(strings.NewReader(text), 0, int64(len(text)))
		if !strings.HasPrefix(fmt.Sprint(err), "at offset 14: the file is corrupt") {
			t.Errorf("%.20q: %v", tail, err)
		}
	}
}

const manifest = `# a comment
file a.3.incr.aof seq 3 type i startoffset 12
file "my data.2.base.rdb" seq 2 type b
file a.1.base.rdb seq 1 type h
type i seq 2 file a.2.incr.aof
`

func TestParseManifest(t *testing.T) {
	for text, want := range map[string]string{
		manifest:       "[my data.2.base.rdb a.2.incr.aof a.3.incr.aof] <nil>",
		"":             "[] the manifest lists no files",
		"file a seq 1": "[] line 1: expected",
		"file a seq 1 type b\nfile b seq 2 type b": "[] line 2: there is more than one base",
		"file a seq 1 type i\nfile a seq 2 type i": `[] "a" is listed twice`,
		"file ../a seq 1 type b":                   `[] line 1: "../a" is not the name of a file`,
	} {
		m, err := ParseManifest(text)
		if got := fmt.Sprint(m.Files, err); !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

// FuzzAppendOnly checks that the complete part of any input can be read, and that a manifest stays in its directory.
func FuzzAppendOnly(f *testing.F) {
	f.Add(encode("SELECT 0", "MULTI", "SET k v", "EXEC") + "#TS:1\r\n*2\r\n$3")
	f.Add(manifest)
	f.Fuzz(func(t *testing.T, text string) {
		m, _ := ParseManifest(text)
		if strings.Contains(strings.Join(m.Files, ""), "/") {
			t.Fatalf("the manifest names %q", m.Files)
		}
		if end, err := CompleteEnd(strings.NewReader(text), 0, int64(len(text))); err == nil {
			if err := Each(strings.NewReader(text), 0, end, func([][]byte, int64) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
	})
}
