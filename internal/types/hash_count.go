package types

import (
	"math/big"
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

func hashIncrement(c *Call) {
	by, ok := ParseInt(c.Args[1])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	e, ok := c.read(causal.KindHash)
	if !ok {
		return
	}
	have := int64(0)
	if value, ok := e.get(c.Args[0]); ok {
		if have, ok = ParseInt(value); !ok {
			c.fail("ERR hash value is not an integer")
			return
		}
	}
	sum, ok := tally.AddInt(have, by)
	if !ok && by != 0 {
		c.fail(errOverflow)
		return
	}
	e.putSum(c.Args[0], strconv.AppendInt(c.payloadRoom(maxIntText), sum, 10), tally.Whole(by))
	e.close()
	c.event(HashEvents, "hincrby")
	c.int(sum)
}

func hashIncrementFloat(c *Call) {
	by, ok := tally.ParseFloat(c.Args[1])
	switch {
	case !ok:
		c.fail(errNotFloat)
		return
	case by.IsInf():
		c.fail("ERR value is NaN or Infinity")
		return
	}
	e, ok := c.read(causal.KindHash)
	if !ok {
		return
	}
	have := new(big.Float).SetPrec(tally.Mantissa)
	if value, ok := e.get(c.Args[0]); ok {
		if have, ok = tally.ParseFloat(value); !ok {
			c.fail("ERR hash value is not a float")
			return
		}
	}
	after, ok := tally.SumOfFloats(have, by)
	if !ok {
		c.fail(errInfinite)
		return
	}
	sum := after.Append(nil)
	e.putSum(c.Args[0], sum, after.Minus(tally.OfFloat(have)))
	e.close()
	c.event(HashEvents, "hincrbyfloat")
	c.bulk(sum)
}
