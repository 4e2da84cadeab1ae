package types

import "shoal/internal/causal"

func hashSet(c *Call) { c.setFields((*Call).int) }

// hashSetAll implements HMSET.
func hashSetAll(c *Call) { c.setFields(func(c *Call, _ int64) { c.Reply.Form = OK }) }

// setFields writes the fields of a call, and passes the number of new ones to reply. On a large hash it also runs the
// calls that follow in its chain, so that each node of the tree is copied once for all of them.
func (c *Call) setFields(reply func(c *Call, added int64)) {
	if len(c.Args)%2 != 0 {
		c.failArity()
		return
	}
	e, ok := c.open(causal.KindHash)
	if !ok {
		return
	}
	if e.large {
		e.big.edit(c).Draft(len(c.Args)/2 + c.chain.calls(c.Code))
	}
	for calls := 0; calls == 0 || e.large && nextInChain(c); calls++ {
		if e.large && calls%causal.MaxPrefetch == causal.MaxPrefetch-1 { // runChain has done the first ones
			prefetchChain(e.big.Elements, c.chain.rest, true)
		}
		if len(c.Args)%2 != 0 {
			c.failArity()
			continue
		}
		added := int64(0)
		for i := 0; i < len(c.Args); i += 2 {
			if e.put(c.Args[i], c.Args[i+1]) {
				added++
			}
		}
		c.event(HashEvents, "hset")
		reply(c, added)
	}
	e.close()
	c.Renews = true
}

func hashSetNew(c *Call) {
	e, ok := c.read(causal.KindHash)
	if !ok {
		return
	}
	if e.has(c.Args[0]) {
		c.int(0)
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
