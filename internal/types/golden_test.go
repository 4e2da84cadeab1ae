package types

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"
)

// goldenValues are values of every type, created by the commands before the bar and read by those after it. They never
// change: when a type's format is extended, add an example.
var goldenValues = map[string]string{
	"string":             `set k v | get k => "v"`,
	"string that ends":   `set k v px 5000 | pttl k => 5000`,
	"string extended":    `set k v px 9 / pexpire k 5000 | pttl k => 5000`,
	"string replaced":    `set k v / set k w | get k => "w"`,
	"deleted":            `set k v / del k | exists k => 0`,
	"count":              `incr k / incrby k 4 | get k => "5"`,
	"count over a text":  `set k 7 / incrbyfloat k 0.5 | get k => "7.5"`,
	"string over counts": `incr k / set k v | get k => "v"`,
	"hash":               `hset k a 1 b 2 / hincrby k a 4 / hdel k b | hgetall k => [a:5]`,
	"hash that ends":     `hset k a 1 / pexpire k 5000 | pttl k => 5000`,
	"hash made again":    `hset k a 1 / pexpire k 5000 / del k / hset k b 2 | pttl k => -1`,
	"count made again":   `incr k / pexpire k 5000 / del k / incr k | pttl k => -1`,
	"set":                `sadd k a b | scard k => 2`,
	"sorted set":         `zadd k 1.5 a -2 b / zincrby k 1 a | zscore k a => 2.5`,
	"list":               `rpush k a b / lpush k c | lindex k 0 => "c"`,
	"stream":             `xadd k 5-1 f v / xadd k 6-1 f w / xdel k 5-1 | xlen k => 1`,
	"HyperLogLog":        `pfadd k a b c | strlen k => 27`,
	"place":              `geoadd k 13.361389 38.115556 here | zscore k here => 3479099956230698`,
	"bits":               `setbit k 9 1 | bitcount k => 1`,
}

func TestValuesOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/values")
	for name, what := range goldenValues {
		made, read, _ := strings.Cut(what, " | ")
		for variant := range 4 { // small and large, at feature levels 2 and 3
			s, large := newStore(t), variant&1 != 0
			s.large, s.call.Rules.Level = large, ring.Level2+ring.Level(variant/2)
			for line := range strings.SplitSeq(made, " / ") {
				words := strings.Fields(line)
				s.do(words[0], words[1], words[2:]...)
			}
			full := name
			if s.rows["k"].Large() {
				full = name + ", large"
			} else if large {
				continue
			}
			for _, form := range c.Forms(full, s.rows["k"].Append(nil)) {
				row, err := causal.DecodeRow(form)
				if err != nil {
					t.Errorf("%s: %v", full, err)
					continue
				}
				s.rows["k"] = row
				s.script(read)
			}
		}
	}
}

// A client's context stays valid forever, even in a cluster that was rebuilt from the remains of the original one.
func TestContextsOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/contexts")
	seal := ContextSigner{OriginID: []byte("founding"), Secret: []byte("secret")}
	want := causal.Context{Vector: causal.Vector{{Actor: 3, Seq: 9}}, Dots: []causal.Dot{{Actor: 5, Seq: 2}}}
	for _, form := range c.Forms("context", seal.seal([]byte("k"), want)) {
		if got, ok := seal.open([]byte("k"), form); !ok || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %v, %v", got, ok)
		}
	}
}

// A mark may be compared by another node than the one that made it, so its hashes are part of the peer protocol.
func TestMarksOfAllVersionsAreCompared(t *testing.T) {
	c := golden.Open(t, "testdata/marks")
	for name, create := range map[string]string{
		"string": "set v px 5000",
		"hash":   "hset a 1 b 2",
		"stream": "xadd 5-1 f v; xgroup|create g 0",
	} {
		s := newStore(t)
		s.happen(create)
		for _, form := range c.Forms(name, s.mark()) {
			if space, _ := s.group(map[string][]byte{"k": form}, "exists k"); space.Reply.Form != Raw {
				t.Errorf("%s: the key counts as changed since the mark %x", name, form)
			}
		}
	}
	for _, form := range c.Forms("checked", Mark{Flags: markChecked}.encode()) {
		if !newStore(t).unless(form) {
			t.Errorf("the checked mark %x does not pass", form)
		}
	}
}
