package types

import "shoal/internal/causal"

func hashSet(c *Call) {
	if added, ok := c.setFields(); ok {
		c.int(added)
	}
}

// hashSetAll implements HMSET.
func hashSetAll(c *Call) {
	if _, ok := c.setFields(); ok {
		c.Reply.Form = OK
	}
}

func (c *Call) setFields() (added int64, ok bool) {
	if len(c.Args)%2 != 0 {
		c.failArity()
		return 0, false
	}
	e, ok := c.open(causal.KindHash)
	if !ok {
		return 0, false
	}
	for i := 0; i < len(c.Args); i += 2 {
		if e.put(c.Args[i], c.Args[i+1]) {
			added++
		}
	}
	e.close()
	c.Renews = true
	c.event(HashEvents, "hset")
	return added, true
}

func hashSetNew(c *Call) {
	e, ok := c.read(causal.KindHash)
	if !ok {
		return
	}
	if c.int(0); e.has(c.Args[0]) {
		return
	}
	e.put(c.Args[0], c.Args[1])
	e.close()
	c.event(HashEvents, "hset")
	c.Conditional = true
	c.int(1)
}

func hashDel(c *Call) { c.dropElements(causal.KindHash, HashEvents, "hdel") }

func hashGet(c *Call) {
	if e, ok := c.read(causal.KindHash); ok {
		if value, ok := e.get(c.Args[0]); ok {
			c.bulk(value)
		}
	}
}

func hashGetSome(c *Call) {
	e, ok := c.read(causal.KindHash)
	if !ok {
		return
	}
	var few [16][]byte
	values := few[:0]
	for _, field := range c.Args {
		value, ok := e.get(field)
		if ok {
			value = notNil(value)
		} else {
			value = nil
		}
		values = append(values, value)
	}
	c.Reply = BulkList(values)
}

func hashGetAll(c *Call) { c.listAll(causal.KindHash, true, true) }

func hashFields(c *Call) { c.listAll(causal.KindHash, true, false) }

func hashValues(c *Call) { c.listAll(causal.KindHash, false, true) }

func hashLen(c *Call) { c.countElements(causal.KindHash) }

func hashExists(c *Call) { c.hasElement(causal.KindHash) }

func hashLength(c *Call) {
	if e, ok := c.read(causal.KindHash); ok {
		value, _ := e.get(c.Args[0])
		c.int(int64(len(value)))
	}
}

func hashRandom(c *Call) { c.random(causal.KindHash, "withvalues", appendBulk[[]byte]) }

func hashScan(c *Call) { c.scan(causal.KindHash, appendBulk[[]byte]) }
