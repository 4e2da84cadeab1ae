package types

import "shoal/internal/causal"

// set is SET key value [NX | XX] [GET] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL], and MSET for each of its keys.
func set(c *Call) {
	if len(c.Args) == 1 {
		c.put(c.Args[0], 0)
		c.event(StringEvents, "set")
		c.Reply.Form = OK
		return
	}
	o, ok := c.options(c.Args[1:], "nx", "xx", "get", "keepttl")
	if !ok {
		return
	}
	expiry, ok := c.expiry(&o)
	if !ok {
		return
	}
	if !o.has("get") && !o.has("nx") && !o.has("xx") && !o.has("keepttl") {
		c.putUntil(c.Args[0], expiry)
		c.Reply.Form = OK
		return
	}
	v := c.shown()
	if o.has("get") {
		if v, ok = c.text(); !ok {
			return
		}
	}
	if v == nil && !o.has("xx") || v != nil && !o.has("nx") {
		c.Conditional = o.has("nx")
		overwrite(c, v, c.Args[0], &o, expiry)
		c.Reply.Form = OK
	}
	if o.has("get") {
		c.Reply = (Reply{})
		if v != nil {
			c.bulk(v.Payload)
		}
	}
}

// overwrite writes a string with an expiry time, or with KEEPTTL that of the old value, which may be nil.
func overwrite(c *Call, old *causal.Version, value []byte, o *options, expiry int64) {
	if old == nil || !o.has("keepttl") {
		c.putUntil(value, expiry)
		return
	}
	c.put(value, old.Expiry)
	c.event(StringEvents, "set")
}

// putUntil writes a string with an expiry time; 0 means no TTL.
func (c *Call) putUntil(value []byte, expiry int64) {
	c.put(value, expiry)
	c.event(StringEvents, "set")
	if expiry != 0 {
		c.event(GenericEvents, "expire")
	}
}

// setExpiring is SETEX and PSETEX key time value.
func setExpiring(u unit) func(*Call) {
	return func(c *Call) {
		if at, ok := c.expiry(&options{when: c.Args[0], unit: u}); ok {
			c.putUntil(c.Args[1], at)
			c.Reply.Form = OK
		}
	}
}
