package types

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// This file implements the commands that read and change the TTLs of hash fields. All of them take a list of fields,
// as FIELDS numfields field [field ...].

const (
	errFieldTTLLevel = "ERR hash field expiry needs feature level 3: finish upgrading all nodes, and start none with " +
		"--feature-level 2"
	errFieldsWord      = "ERR Mandatory argument FIELDS is missing or not at the right position"
	errFieldsCount     = "ERR Number of fields must be a positive integer"
	errFieldsCountZero = "ERR Parameter `numFields` should be greater than 0"
	errFieldsMismatch  = "ERR The `numfields` parameter must match the number of arguments"
	errNegativeExpiry  = "ERR invalid expire time, must be >= 0"
)

// Replies for one field.
const (
	noSuchField    = -2
	fieldLasts     = -1
	fieldUnchanged = 0
	fieldChanged   = 1
	fieldRemoved   = 2
)

// withFieldTTLs makes a command fail unless all members understand field TTLs.
func withFieldTTLs(run func(*Call)) func(*Call) {
	return func(c *Call) {
		if c.Rules.Level < ring.Level3 {
			c.fail(errFieldTTLLevel)
			return
		}
		run(c)
	}
}

func readHash(c *Call) (_ timedFields, ok bool) {
	e, ok := c.read(causal.KindHash)
	return timedFields{e}, ok
}

// fieldList parses FIELDS numfields followed by that many fields, and returns these. errCount is
// the error for a count that is no positive integer.
func fieldList(c *Call, args [][]byte, errCount string) (_ [][]byte, ok bool) {
	if len(args) < 2 || !Is(args[0], "fields") {
		c.fail(errFieldsWord)
		return nil, false
	}
	n, ok := ParseInt(args[1])
	switch args = args[2:]; {
	case !ok || n < 1:
		c.fail(errCount)
	case n != int64(len(args)):
		c.fail(errFieldsMismatch)
	default:
		return args, true
	}
	return nil, false
}

// fieldDeadline converts a time argument to Unix ms. The result may be in the past, but is never 0.
func fieldDeadline(c *Call, arg []byte, u unit, absolute bool) (at int64, ok bool) {
	n, ok := ParseInt(arg)
	if !ok {
		c.fail(errNotInteger)
		return 0, false
	}
	if n < 0 {
		c.fail(errNegativeExpiry)
		return 0, false
	}
	if at, ok = c.moment(n, u, absolute); !ok || at > causal.MaxFieldDeadline {
		c.failExpiry()
		return 0, false
	}
	return max(at, 1), true
}

// replyPerField replies with an integer for each field.
func replyPerField(c *Call, fields [][]byte, each func(name []byte) int64) {
	b := appendArray(make([]byte, 0, maxArrayHeader+8*len(fields)), len(fields))
	for _, name := range fields {
		b = appendInt(b, each(name))
	}
	c.tree(b)
}

// hashExpire implements HEXPIRE and its variants: key time [NX | XX | GT | LT] FIELDS ...
func hashExpire(u unit, absolute bool) func(*Call) {
	return withFieldTTLs(func(c *Call) {
		e, ok := readHash(c)
		if !ok {
			return
		}
		at, ok := fieldDeadline(c, c.Args[0], u, absolute)
		if !ok {
			return
		}
		only, rest := cutFieldCondition(c.Args[1:])
		fields, ok := fieldList(c, rest, errFieldsCountZero)
		if !ok {
			return
		}
		replyPerField(c, fields, func(name []byte) int64 {
			switch {
			case !e.has(name):
				return noSuchField
			case !only.allow(e.deadline(name), at):
				return fieldUnchanged
			}
			return expireField(e, name, at)
		})
		closeAfterExpiry(e, at)
	})
}

// cutFieldCondition separates NX, XX, GT or LT from a list of fields. It precedes the list, or follows it as in
// Redis 8. A field may have such a name too, so only the list's count tells that it follows.
func cutFieldCondition(args [][]byte) (only condition, list [][]byte) {
	named := func(arg []byte) condition {
		return condition{nx: Is(arg, "nx"), xx: Is(arg, "xx"), gt: Is(arg, "gt"), lt: Is(arg, "lt")}
	}
	if only = named(args[0]); only != (condition{}) {
		return only, args[1:]
	}
	last := len(args) - 1
	if n, _ := ParseInt(args[1]); n == int64(last-2) && named(args[last]) != (condition{}) {
		return named(args[last]), args[:last]
	}
	return only, args
}

// expireField gives an existing field a deadline, or removes the field if that has passed.
func expireField(e timedFields, name []byte, at int64) (reply int64) {
	if at <= e.call.Now {
		e.drop(name)
		return fieldRemoved
	}
	e.setDeadline(name, at)
	return fieldChanged
}

// closeAfterExpiry closes a hash whose fields may have been passed to expireField, and emits the events for that.
func closeAfterExpiry(e timedFields, at int64) {
	switch {
	case !e.changed:
	case at <= e.call.Now:
		e.closeAfterRemoval(HashEvents, "hdel")
	default:
		e.close()
		e.call.event(HashEvents, "hexpire")
	}
}

// hashTTL implements HTTL and its variants. Unlike TTL, they round up.
func hashTTL(u unit, absolute bool) func(*Call) {
	return withFieldTTLs(func(c *Call) {
		e, fields, ok := readFields(c)
		if !ok {
			return
		}
		replyPerField(c, fields, func(name []byte) int64 {
			at := e.deadline(name)
			switch {
			case !e.has(name):
				return noSuchField
			case at == 0:
				return fieldLasts
			case !absolute:
				at = max(0, at-c.Wall())
			}
			return (at + int64(u) - 1) / int64(u)
		})
	})
}

// readFields opens the hash of a command whose only arguments are a list of fields.
func readFields(c *Call) (e timedFields, fields [][]byte, ok bool) {
	if e, ok = readHash(c); ok {
		fields, ok = fieldList(c, c.Args, errFieldsCount)
	}
	return e, fields, ok
}

func hashPersist(c *Call) {
	if e, fields, ok := readFields(c); ok {
		replyPerField(c, fields, func(name []byte) int64 { return persistField(e, name) })
		closeAfterPersist(e)
	}
}

func persistField(e timedFields, name []byte) (reply int64) {
	switch {
	case !e.has(name):
		return noSuchField
	case e.deadline(name) == 0:
		return fieldLasts
	}
	e.setDeadline(name, 0)
	return fieldChanged
}

func closeAfterPersist(e timedFields) {
	if e.changed {
		e.close()
		e.call.event(HashEvents, "hpersist")
	}
}

// takeValues replies with the values of fields, and calls then after reading each that exists.
func takeValues(e timedFields, fields [][]byte, then func(name []byte)) (ok bool) {
	values := make([][]byte, len(fields))
	for i, name := range fields {
		if value, ok := e.get(name); ok {
			values[i] = notNil(value)
			then(name)
		}
	}
	e.call.Reply = BulkList(values)
	return e.call.Reply.Form != Error
}

// hashGetDel is a conditional write, like GETDEL: only one concurrent client gets a value.
func hashGetDel(c *Call) {
	e, fields, ok := readFields(c)
	if ok && takeValues(e, fields, func(name []byte) { e.drop(name) }) && e.changed {
		e.closeAfterRemoval(HashEvents, "hdel")
		c.Conditional = true
	}
}

// hashGetExpiring is HGETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST] FIELDS ...
func hashGetExpiring(c *Call) {
	e, ok := readHash(c)
	if !ok {
		return
	}
	switch o, ok := parseFieldOptions(c, 1, "persist"); {
	case !ok:
	case o.at != 0:
		if takeValues(e, o.fields, func(name []byte) { expireField(e, name, o.at) }) {
			closeAfterExpiry(e, o.at)
		}
	case o.has("persist"):
		if takeValues(e, o.fields, func(name []byte) { persistField(e, name) }) {
			closeAfterPersist(e)
		}
	default:
		takeValues(e, o.fields, func([]byte) {})
	}
}

// hashSetExpiring is HSETEX key [NX | XX] [FNX | FXX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] FIELDS ... With NX or
// FNX it is a conditional write, like HSETNX. Without a condition or KEEPTTL it reads nothing, like HSET.
func hashSetExpiring(c *Call) {
	o, ok := parseFieldOptions(c, 2, "keepttl", "fnx", "fxx", "nx", "xx")
	if !ok {
		return
	}
	open, ok := c.open(causal.KindHash)
	if !ok {
		return
	}
	e := timedFields{open}
	past, keep := o.at != 0 && o.at <= c.Now, o.has("keepttl")
	c.ReadsState = past || len(o.words) > 0
	c.int(0)
	if !o.allows(e) {
		return
	}
	for i := 0; i < len(o.fields); i += 2 {
		switch name, value := o.fields[i], o.fields[i+1]; {
		case past:
			e.drop(name)
		case keep:
			e.putUntil(name, value, e.deadline(name))
		default:
			e.putUntil(name, value, o.at)
		}
	}
	c.int(1)
	if e.changed {
		c.event(HashEvents, "hset")
	}
	if o.at != 0 {
		closeAfterExpiry(e, o.at)
	} else {
		e.close()
	}
	c.Renews, c.Conditional = !c.ReadsState, len(c.Dots) > 0 && (o.has("fnx") || o.has("nx"))
}

// allows reports whether the conditions of HSETEX hold.
func (o *fieldOptions) allows(e timedFields) bool {
	if o.has("nx") && e.len() > 0 || o.has("xx") && e.len() == 0 {
		return false
	}
	none, all := o.has("fnx"), o.has("fxx")
	for i := 0; i < len(o.fields) && (none || all); i += 2 {
		if e.has(o.fields[i]) != all {
			return false
		}
	}
	return true
}
