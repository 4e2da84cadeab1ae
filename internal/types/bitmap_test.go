package types

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
)

// The replies are those of redis-server 7.0.15.
func TestBits(t *testing.T) {
	script(t, `
		setbit b 7 1 => 0
		setbit b 7 1 => 1
		setbit b 0 1 => 0
		get b => "\x81"
		getbit b 0 => 1
		getbit b 1 => 0
		getbit b 900 => 0
		expire b 100 => 1
		setbit b 20 0 => 0
		strlen b => 3
		ttl b => 100
		setbit b 1 2 => ERR bit is not an integer or out of range
		setbit b -1 1 => ERR bit offset is not an integer or out of range
		setbit b x 1 => ERR bit offset is not an integer or out of range
		setbit b 4294967296 1 => ERR bit offset is not an integer or out of range
		hset h a 1 => 1
		setbit h 1 1 => WRONGTYPE Operation against a key holding the wrong kind of value
		bitcount h => WRONGTYPE Operation against a key holding the wrong kind of value
		bitfield h get u8 0 => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}

func TestBitsAreCountedAndFound(t *testing.T) {
	script(t, `
		set s foobar => OK
		bitcount s => 26
		bitcount s 0 0 => 4
		bitcount s 1 1 => 6
		bitcount s 1 -2 => 18
		bitcount s 5 30 bit => 17
		bitcount s -2 -5 => 0
		bitcount s 5 1 => 0
		bitcount missing x => ERR syntax error
		bitcount s 1 => 22
		bitcount s -2 => 7
		bitcount s -100 => 26
		bitcount s 100 => 0
		bitcount missing 1 => 0
		bitcount s 1 2 x => ERR syntax error
		bitcount s a 2 => ERR value is not an integer or out of range
		bitpos s 1 => 1
		bitpos s 0 => 0
		bitpos s 1 2 => 17
		bitpos s 1 10 40 bit => 10
		bitpos s 1 3 1 => -1
		bitpos s 2 => ERR The bit argument must be 1 or 0.
		bitpos missing 1 => -1
		bitpos missing 0 => 0
	`)
	s := newStore(t)
	s.do("set", "k", strings.Repeat("\xff", 100))
	if got := s.do("bitpos", "k", "0") + s.do("bitpos", "k", "0", "0", "-1") +
		s.do("bitcount", "k", "3", "-4", "bit"); got != "800-1794" {
		t.Error(got)
	}
}

func TestFieldsOfBits(t *testing.T) {
	script(t, `
		bitfield f set u8 0 255 get u8 0 get i8 0 get u4 4 => [0 255 -1 15]
		bitfield f incrby u8 0 1 incrby i5 #2 -3 => [0 -3]
		bitfield f overflow sat incrby u2 100 9 overflow fail incrby u2 100 1 overflow wrap incrby u2 100 1 => [3 (nil) 0]
		bitfield f set i64 0 -1 get u63 1 incrby i64 0 -9223372036854775808 => [16325548649218048 9223372036854775807 9223372036854775807]
		bitfield f get u8 #99 => [0]
		bitfield f => []
		strlen f => 13
		bitfield_ro f get u8 0 => [127]
		bitfield_ro f set u8 0 1 => ERR BITFIELD_RO only supports the GET subcommand
		bitfield f get u64 0 => ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.
		bitfield f get x8 0 => ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.
		bitfield f get u8 -1 => ERR bit offset is not an integer or out of range
		bitfield f set u8 0 x => ERR value is not an integer or out of range
		bitfield f overflow x => ERR Invalid OVERFLOW type specified
		bitfield f get u8 => ERR syntax error
	`)
}

// Reading a string that was changed in place makes a flat copy, which BITOP must not keep for each mention of its key.
func TestBitOpHoldsOneOperandAtATime(t *testing.T) {
	const size, mentions = 256 << 10, 256
	s := newStore(t)
	s.do("set", "{k}a", strings.Repeat("x", size))
	s.do("setrange", "{k}a", "0", "y")
	liveAtLastCollection := func() int {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int(sample[0].Value.Uint64())
	}
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	runtime.GC()
	before := liveAtLastCollection()
	s.say("bitop or {k}to" + strings.Repeat(" {k}a", mentions))
	if held := liveAtLastCollection() - before; held > size*mentions/3 {
		t.Errorf("BITOP holds %d bytes", held)
	}
	s.dialogue(`getrange {k}to 0 1 => "yx"`)
}
