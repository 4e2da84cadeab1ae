package types

import (
	"shoal/internal/causal"
	"shoal/internal/rdb"
	"shoal/ring"
)

var dumpCommands = []*Command{
	{Name: "dump", Code: 340, Arity: 2, Flags: LargeReply, Keys: oneKey, Run: dump, Help: Help{
		Summary: "Serializes a value in Redis's format, for RESTORE", Since: "2.6.0", Group: groupGeneric,
		Complexity: perByte,
		ACL:        aclKeyspace, Tips: tipsVaries, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "restore", Code: codeRestore, Arity: -4, Flags: Grows, Keys: oneKey, Run: restore, Help: Help{
		Summary: "Creates a key from a DUMP of shoal or Redis", Since: "2.6.0", Group: groupGeneric,
		Complexity: perByte,
		ACL:        []string{"keyspace", "dangerous"}, KeyFlags: keyOverwrite,
		Args: []Argument{argKey, integer("ttl"), text("serialized-value"),
			optional(Token("replace", "REPLACE")), optional(Token("absttl", "ABSTTL")),
			{Name: "seconds", Kind: "integer", Token: "IDLETIME", Flags: []string{"optional"}},
			{Name: "frequency", Kind: "integer", Token: "FREQ", Flags: []string{"optional"}}}}},
}

// dump serializes the visible value, without its siblings.
func dump(c *Call) {
	switch v := c.shown(); {
	case v == nil:
	case !v.Kind.Known():
		c.fail(errWrongType)
	default:
		out := dumpedValue(c, v)
		c.bulk(out.Append(nil))
	}
}

// dumpedValue returns the value of a key whose visible version is v, of a known kind.
func dumpedValue(c *Call, v *causal.Version) rdb.Value {
	switch kind := v.Kind; {
	case kind == causal.KindStream:
		s, _ := c.stream(true)
		return s.dump()
	case kind == causal.KindList:
		l, _ := c.list(true)
		out := rdb.Value{Kind: rdb.List}
		for _, x := range l.items() {
			out.Items = append(out.Items, x.value)
		}
		return out
	case kind.Element():
		e, _ := c.read(kind)
		return e.dump()
	}
	text := v.Payload
	if len(c.Row.Versions) > 1 && causal.IsHyperLogLog(text) { // each sibling has counted its own elements
		var all hyperLogLog
		if _, ok := c.hyperLogLog(&all); ok && len(c.values()) > 1 {
			text = all.encode()
		}
	}
	return rdb.Value{Kind: rdb.String, Items: [][]byte{text}}
}

func (e *elements) dump() (out rdb.Value) {
	out.Kind = map[causal.Kind]rdb.Kind{
		causal.KindHash: rdb.Hash, causal.KindSet: rdb.Set, causal.KindSortedSet: rdb.SortedSet,
	}[e.kind]
	timed := false
	for name, value := range e.listed {
		if at := (timedFields{e}).deadline(name); at != 0 || timed {
			if !timed {
				out.Deadlines, timed = make([]int64, len(out.Items)/2, e.len()), true
			}
			out.Deadlines = append(out.Deadlines, at)
		}
		out.Items = append(out.Items, name)
		switch e.kind {
		case causal.KindHash:
			out.Items = append(out.Items, value)
		case causal.KindSortedSet:
			out.Scores = append(out.Scores, scoreOf(value))
		}
	}
	return out
}

const errBusyKey = "BUSYKEY Target key name already exists."

// restoreOptions holds the options of RESTORE.
type restoreOptions struct {
	replace, absolute bool
	use               Use
}

func (o *restoreOptions) parse(args [][]byte) (errText string) {
	for len(args) > 0 {
		take := 1
		switch more := len(args) > 1; {
		case Is(args[0], "replace"):
			o.replace = true
		case Is(args[0], "absttl"):
			o.absolute = true
		case more && (Is(args[0], "idletime") && o.use.By != Rate || Is(args[0], "freq") && o.use.By != Idle):
			n, ok := ParseInt(args[1])
			o.use, take = (Use{Idle, int(n)}), 2
			if Is(args[0], "freq") {
				o.use.By = Rate
			}
			switch {
			case !ok:
				return errNotInteger
			case o.use.By == Idle && n < 0:
				return "ERR Invalid IDLETIME value, must be >= 0"
			case o.use.By == Rate && (n < 0 || n > 255):
				return "ERR Invalid FREQ value, must be >= 0 and <= 255"
			}
		default:
			return errSyntax
		}
		args = args[take:]
	}
	return ""
}

// restore is RESTORE key ttl value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]. Without REPLACE it is a
// conditional write, like SETNX: only one concurrent client gets OK.
func restore(c *Call) {
	var o restoreOptions
	if errText := o.parse(c.Args[2:]); errText != "" {
		c.fail(errText)
		return
	}
	if !o.replace && c.shown() != nil {
		c.fail(errBusyKey)
		return
	}
	ttl, ok := ParseInt(c.Args[0])
	at, inTime := c.moment(ttl, millis, o.absolute || ttl == 0)
	switch {
	case !ok:
		c.fail(errNotInteger)
		return
	case ttl < 0 || !inTime:
		c.fail("ERR Invalid TTL value, must be >= 0")
		return
	}
	v, err := rdb.Decode(c.Args[1])
	switch err {
	case rdb.ErrChecksum:
		c.fail("ERR DUMP payload version or checksum are wrong")
		return
	case rdb.ErrSize:
		c.fail("ERR the value has too many elements for one RESTORE: it would take too much memory")
		return
	}
	values, ok := c.restored(&v)
	if err != nil || !ok {
		c.fail("ERR Bad data format")
		return
	}
	if v.Deadlines != nil && c.Rules.Level < ring.Level3 {
		c.fail(errFieldTTLLevel)
		return
	}
	values = causal.FoldFieldTTLs(values, c.Now)
	if at != 0 && at <= c.Now {
		values = nil
	}
	for i := range values {
		values[i].Expiry = at
	}
	storeRestored(c, values, o.replace)
}

// storeRestored overwrites the key with values and replies OK. If none is left to store, it deletes the key.
func storeRestored(c *Call, values []causal.Version, replace bool) {
	c.Reply.Form = OK
	if len(values) == 0 {
		if c.shown() != nil {
			c.remove()
			c.event(GenericEvents, "del")
		}
		return
	}
	c.overwrite(values)
	c.Conditional = !replace
	c.event(GenericEvents, "restore")
}

// restored converts a dumped value to versions. ok is false if an element occurs twice.
func (c *Call) restored(v *rdb.Value) (values []causal.Version, ok bool) {
	switch v.Kind {
	case rdb.String:
		if len(v.Items) != 1 {
			return nil, false
		}
		return []causal.Version{{Kind: causal.KindString, Payload: v.Items[0]}}, true
	case rdb.List:
		return c.listOf(v.Items), true
	case rdb.Streams:
		return c.streamOf(v.Stream), true
	}
	var seen elements
	add := func(k causal.Kind, name, value []byte) bool {
		at, hash, free := seen.find(name)
		if at >= 0 {
			return false
		}
		seen.add(element{name: name}, hash, free)
		values = append(values, causal.Version{Kind: k, Payload: causal.ElementPayload(name, value)})
		return true
	}
	for ok, i := true, 0; i < len(v.Items); i++ {
		switch v.Kind {
		case rdb.Set:
			ok = add(causal.KindSet, v.Items[i], nil)
		case rdb.SortedSet:
			ok = add(causal.KindSortedSet, v.Items[i], encodeScore(v.Scores[i]))
		default:
			ok = add(causal.KindHash, v.Items[i], v.Items[i+1])
			if ok && v.Deadlines != nil {
				record := causal.ValueRecord(min(v.Deadlines[i/2], causal.MaxFieldDeadline))
				values[i/2].Payload = causal.CountedPayload(v.Items[i], record, v.Items[i+1])
			}
			i++
		}
		if !ok {
			return nil, false
		}
	}
	return values, true
}

// listOf returns the versions of a new list with these items.
func (c *Call) listOf(items [][]byte) []causal.Version {
	values, at := make([]causal.Version, len(items)), []byte(nil)
	for i, item := range items {
		at = between(at, nil, c.Last.Actor, int64(max(uint64(c.Wall())<<16, c.HLC+1))+int64(i))
		values[i] = causal.Version{Kind: causal.KindList, Payload: causal.ElementPayload(at, item)}
	}
	return values
}

// storeList overwrites the key with a list of these items and replies with their number. With no items, it deletes the
// key.
func (c *Call) storeList(items [][]byte, event string) {
	c.int(int64(len(items)))
	if len(items) == 0 {
		if c.shown() != nil {
			c.remove()
			c.event(GenericEvents, "del")
		}
		return
	}
	c.overwrite(c.listOf(items))
	c.event(ListEvents, event)
}
