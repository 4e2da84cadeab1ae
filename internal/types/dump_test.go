package types

import (
	"encoding/hex"
	"strings"
	"testing"
)

// A dump from redis-server 7.0.15 is restored, dumped by shoal, and restored again.
func TestDumpAndRestore(t *testing.T) {
	for _, x := range []struct{ dump, read, want string }{
		{"000568656c6c6f0a006372df766534200a", "get k", `"hello"`},
		{"1201020f0f00000003008161020101816202ff0a009043a34ceb8e1b1c", "lindex k 2", `"b"`},
		{"101111000000040081610201018162020201ff0a003e40636c8f5d769a", "hgetall k", "[a:1 b:2]"},
		{"1114140000000400816102010181620283322e3504ff0a00d44c6ea4f644d9d7", "zrange k 0 -1 withscores", "[a:1 b:2.5]"},
	} {
		s := newStore(t)
		b, err := hex.DecodeString(x.dump)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if got := s.do("restore", "k", "5000", string(b), "replace"); got != "OK" {
				t.Errorf("%s: %s", x.dump, got)
			}
			words := strings.Fields(x.read)
			got := s.do(words[0], words[1], words[2:]...) + s.do("pttl", "k")
			if got != x.want+"5000" {
				t.Errorf("%s: %s instead of %s", x.read, got, x.want)
			}
			b = s.try("dump", "k").Reply.Value
		}
	}
}

func TestRestoreRefuses(t *testing.T) {
	script(t, `
		dump k => (nil)
		restore k 0 x => ERR DUMP payload version or checksum are wrong
		set k 1 => OK
		restore k 0 x => BUSYKEY Target key name already exists.
		restore k 0 x replace => ERR DUMP payload version or checksum are wrong
		restore k x x replace => ERR value is not an integer or out of range
		restore k -1 x replace => ERR Invalid TTL value, must be >= 0
		restore k 0 x idletime => ERR syntax error
		restore k 0 x idletime -1 => ERR Invalid IDLETIME value, must be >= 0
		restore k 0 x freq 256 replace => ERR Invalid FREQ value, must be >= 0 and <= 255
		restore k 0 x freq 1 idletime 1 => ERR syntax error
		restore k 0 x what => ERR syntax error
	`)
	s := newStore(t)
	s.do("set", "k", "v")
	dump := string(s.try("dump", "k").Reply.Value)
	s.do("restore", "other", "1", dump, "absttl")
	if got := s.do("restore", "k", "1", dump, "absttl", "replace") + s.do("exists", "k") +
		s.do("exists", "other"); got != "OK00" {
		t.Error(got)
	}
	if c := s.try("restore", "k", "0", dump); !c.Conditional {
		t.Error("two clients may both be told that they have restored a key")
	}
}
