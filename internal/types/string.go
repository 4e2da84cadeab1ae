package types

import "shoal/internal/causal"

var stringCommands = []*Command{
	{Name: "get", Code: 17, Arity: 2, Flags: Fast | LargeReply, Keys: oneKey, Run: get, Help: Help{
		Summary: "Returns the value of a key, or the newest of its siblings", Since: "1.0.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "set", Code: 18 | Writes, ClassByArgs: classOfSet, Arity: -3, Flags: Grows | InPlace, Keys: oneKey, Run: set,
		Variant: setVariant, Help: Help{
			Summary: "Sets a key to a value, replacing every version the coordinator holds", Since: "1.0.0",
			Group: groupString, Complexity: constant,
			ACL: aclString, KeyFlags: keyExchange,
			Args: []Argument{argKey, argValue,
				Choice("condition", append([]Argument{Token("nx", "NX"), Token("xx", "XX")}, comparisonChoices...)...),
				optional(Token("get", "GET")), argExpiration}}},
	{Name: "setex", Code: 19 | Writes, Arity: 4, Flags: Grows | InPlace, Keys: oneKey, Run: setExpiring(seconds),
		Help: Help{
			Summary: "Sets a key to a value that expires after seconds", Since: "2.0.0", Group: groupString,
			Complexity: constant,
			ACL:        aclString, KeyFlags: keyOverwrite, Args: []Argument{argKey, argSeconds, argValue}}},
	{Name: "psetex", Code: 20 | Writes, Arity: 4, Flags: Grows | InPlace, Keys: oneKey, Run: setExpiring(millis),
		Help: Help{
			Summary: "Sets a key to a value that expires after milliseconds", Since: "2.6.0", Group: groupString,
			Complexity: constant,
			ACL:        aclString, KeyFlags: keyOverwrite, Args: []Argument{argKey, argMillis, argValue}}},
	{Name: "mget", Code: 21, Arity: -2, Flags: Fast | LargeReply, Keys: allKeys, Join: List, Run: getAny, Help: Help{
		Summary: "Returns the values of several keys", Since: "1.0.0", Group: groupString, Complexity: perKey,
		ACL: aclString, Tips: tipsGather, KeyFlags: keyRead, Args: []Argument{argKeys}}},
	{Name: "mset", Code: 22 | Writes, Arity: -3, Flags: Grows | InPlace, Keys: keyPairs, Join: AllOK, Run: set,
		Help: Help{
			Summary: "Sets several keys; not atomic in database 0", Since: "1.0.1", Group: groupString,
			Complexity: perKey,
			ACL:        aclString, Tips: tipsAllOK, KeyFlags: keyOverwrite, Args: []Argument{
				{Name: "key_value", Kind: "block", Flags: []string{"multiple"}, Args: []Argument{argKey, argValue}}}}},
	{Name: "strlen", Code: 23, Arity: 2, Flags: Fast | InPlace, Keys: oneKey, Run: length, Help: Help{
		Summary: "Returns the length of a value in bytes", Since: "2.2.0", Group: groupString, Complexity: constant,
		ACL: aclString, KeyFlags: keyLook, Args: []Argument{argKey}}},
	{Name: "getrange", Code: 24, Arity: 4, Flags: LargeReply | InPlace, Keys: oneKey, Run: getRange, Help: Help{
		Summary: "Returns a substring of a value", Since: "2.4.0", Group: groupString, Complexity: perByte,
		ACL: aclString, KeyFlags: keyRead, Args: []Argument{argKey, integer("start"), integer("end")}}},
	{Name: "substr", Code: 25, Arity: 4, Flags: LargeReply | InPlace, Keys: oneKey, Run: getRange, Help: Help{
		Summary: "Returns a substring of a value, the same as GETRANGE", Since: "1.0.0", Group: groupString,
		Complexity: perByte,
		ACL:        aclString, KeyFlags: keyRead, Args: []Argument{argKey, integer("start"), integer("end")}}},
	{Name: "getset", Code: 26 | Writes, Class: PrefersHome, Arity: 3, Flags: Fast | Grows, Keys: oneKey, Run: getSet,
		Help: Help{
			Summary: "Sets a key and returns its old value", Since: "1.0.0", Group: groupString,
			Complexity: constant,
			ACL:        aclString, KeyFlags: keyExchange, Args: []Argument{argKey, argValue}}},
	{Name: "append", Code: 27 | Writes, Class: PrefersHome, Arity: 3, Flags: Fast | Grows | InPlace, Keys: oneKey,
		Run:          appendTo,
		WithSettings: withAppendLimit, Help: Help{
			Summary: "Appends to a value, creating the key if necessary, and returns the new length", Since: "2.0.0",
			Group: groupString, Complexity: perByte,
			ACL: aclString, KeyFlags: keyInsert, Args: []Argument{argKey, argValue}}},
	{Name: "setrange", Code: codeSetRange, Class: PrefersHome, Arity: 4, Flags: Grows | InPlace, Keys: oneKey,
		Run:          setRange,
		WithSettings: withRangeLimit, Help: Help{
			Summary: "Overwrites part of a value, extending it if necessary, and returns the new length",
			Since:   "2.2.0", Group: groupString, Complexity: perByte,
			ACL: aclString, KeyFlags: keyUpdate, Args: []Argument{argKey, integer("offset"), argValue}}},
}

var argExpiration = Choice("expiration", append(timeChoices[:4:4], Token("keepttl", "KEEPTTL"))...)

func get(c *Call) {
	if v, ok := c.text(); ok && v != nil {
		c.bulk(v.Payload)
	}
}

// getAny implements MGET, which returns null for a key that is not a string.
func getAny(c *Call) {
	if v := c.shown(); v != nil && v.Kind == causal.KindString {
		c.bulk(v.Payload)
	}
}

func length(c *Call) {
	if s, ok := c.openString(); ok {
		c.int(s.size())
	}
}

// payload returns the bytes of a value, or nil if v is nil.
func payload(v *causal.Version) []byte {
	if v == nil {
		return nil
	}
	return v.Payload
}

// getRange implements GETRANGE. Negative positions count from the end.
func getRange(c *Call) {
	start, ok1 := ParseInt(c.Args[0])
	end, ok2 := ParseInt(c.Args[1])
	if !ok1 || !ok2 {
		c.fail(errNotInteger)
		return
	}
	s, ok := c.openString()
	if !ok {
		return
	}
	n := s.size()
	backwards := start < 0 && end < 0 && start > end
	if start < 0 {
		start = max(0, n+start)
	}
	if end < 0 {
		end = max(0, n+end)
	}
	if end = min(end, n-1); backwards || start > end {
		c.bulk([]byte{})
		return
	}
	c.bulk(s.Slice(int(start), int(end)+1))
}

func getSet(c *Call) {
	if v, ok := c.text(); ok {
		c.put(c.Args[0], 0)
		c.event(StringEvents, "set")
		if v != nil {
			c.bulk(v.Payload)
		}
	}
}

func appendTo(c *Call) {
	if s, ok := c.openString(); ok {
		s.splice("append", s.size(), c.Args[0], appendLimit(c.Args))
	}
}

func setRange(c *Call) {
	offset, ok := ParseInt(c.Args[0])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	if offset < 0 {
		c.fail(errOffset)
		return
	}
	s, ok := c.openString()
	switch {
	case !ok:
	case len(c.Args[1]) == 0:
		c.int(s.size())
	default:
		s.splice("setrange", offset, c.Args[1], MaxString)
	}
}

// splice overwrites a value from an offset, keeps its TTL and replies with the new length. The write must end within
// limit.
func (s *stringValue) splice(event string, offset int64, by []byte, limit int64) {
	c := s.call
	if offset > limit-int64(len(by)) || s.outgrowsKey(offset+int64(len(by))) {
		c.fail(errTooLong)
		return
	}
	s.write(offset, by)
	s.close()
	c.event(StringEvents, event)
	c.int(s.size())
}
