package types

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
)

var hyperLogLogDebugCommands = []*Command{
	{Name: "pfdebug", Code: 307 | Writes, Arity: 3, Flags: Grows | LargeReply, Keys: secondKey,
		Across: hyperLogLogDebug,
		Help: Help{
			Summary: "Inspects the encoding of a HyperLogLog: GETREG, DECODE, ENCODING, TODENSE", Since: "2.8.9",
			Group: groupHyperLogLog, Complexity: constant,
			ACL: append([]string{"admin", "dangerous"}, aclHyperLogLog...), KeyFlags: keyRead,
			Args: []Argument{text("subcommand"), argKey}}},
}

// hyperLogLogDebug is PFDEBUG GETREG | DECODE | ENCODING | TODENSE key.
func hyperLogLogDebug(s *Space, args [][]byte) Reply {
	if len(args) != 2 {
		return Reply{Form: Error, Err: fmt.Sprintf("ERR Wrong number of arguments for the '%.32s' subcommand", args[0])}
	}
	return s.On(args[1], func(c *Call) {
		var h hyperLogLog
		v, ok := c.hyperLogLog(&h)
		switch {
		case !ok:
		case v == nil:
			c.fail("ERR The specified key does not exist")
		case Is(args[0], "getreg"):
			b := appendArray(nil, hllRegisters)
			for _, r := range h.registers {
				b = appendInt(b, int64(r))
			}
			c.tree(b)
		case Is(args[0], "encoding"):
			c.Reply = Reply{Form: Simple, Value: []byte(map[bool]string{true: "dense", false: "sparse"}[h.dense])}
		case Is(args[0], "todense"):
			c.int(0)
			if !h.dense {
				h.dense = true
				c.keep(v, h.encode())
				c.int(1)
			}
		case Is(args[0], "decode") && h.dense:
			c.fail("ERR HLL encoding is not sparse")
		case Is(args[0], "decode"):
			c.bulk([]byte(sparseRuns(v.Payload[hllHeaderSize:])))
		default:
			c.fail(fmt.Sprintf("ERR Unknown PFDEBUG subcommand '%.32s'", args[0]))
		}
	})
}

// sparseRuns lists the runs of a valid sparse encoding: z and Z for zeros, v for a value.
func sparseRuns(b []byte) string {
	var runs []string
	for ; len(b) > 0; b = b[1:] {
		switch x := int(b[0]); {
		case x < 0x40:
			runs = append(runs, fmt.Sprint("z:", x+1))
		case x >= 0x80:
			runs = append(runs, fmt.Sprintf("v:%d,%d", x>>2&31+1, x&3+1))
		default:
			runs = append(runs, fmt.Sprint("Z:", x&63<<8+int(b[1])+1))
			b = b[1:]
		}
	}
	return strings.Join(runs, " ")
}

// CheckHyperLogLog adds elements to a HyperLogLog and checks its estimates, as PFSELFTEST does. It returns a
// description of the failure, or "".
func CheckHyperLogLog(seed uint64) (failure string) {
	const most, errorRate = 100_000, 1.04 / 128 // the standard error for 2^14 registers
	var h, again hyperLogLog
	for n := uint64(1); n <= most; n++ {
		h.add(binary.LittleEndian.AppendUint64(nil, n^seed))
		if n != 1 && n != 10 && n != 100 && n != 1000 && n != 10_000 && n != most {
			continue
		}
		if !again.decode(h.encode()) || again.registers != h.registers {
			return fmt.Sprintf("TESTFAILED the registers of %d elements are encoded or decoded incorrectly", n)
		}
		if off := math.Abs(float64(h.count()) - float64(n)); off > max(1, math.Ceil(6*errorRate*float64(n))) {
			return fmt.Sprintf("TESTFAILED Too big error. card:%d abserr:%.0f", n, off)
		}
	}
	return ""
}
