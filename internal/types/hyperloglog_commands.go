package types

import "shoal/internal/causal"

var hyperLogLogCommands = []*Command{
	{Name: "pfadd", Code: 304 | Writes, Arity: -2, Flags: Fast | Grows | Combines | InPlace, Keys: oneKey,
		Run: hyperLogLogAdd, Help: Help{
			Summary: "Adds elements to a HyperLogLog, and returns whether its estimate may have changed",
			Since:   "2.8.9",
			Group:   groupHyperLogLog, Complexity: constant,
			ACL: aclHyperLogLog, KeyFlags: keyInsert,
			Args: []Argument{argKey, {Name: "element", Kind: "string", Flags: []string{"optional", "multiple"}}}}},
	{Name: "pfcount", Code: 305, Arity: -2, Keys: allKeys, Across: hyperLogLogCount, Help: Help{
		Summary: "Estimates the number of distinct elements in HyperLogLogs", Since: "2.8.9",
		Group: groupHyperLogLog, Complexity: perKey,
		ACL: aclHyperLogLog, KeyFlags: keyRead, Args: []Argument{argKeys}}},
	{Name: "pfmerge", Code: 306 | Writes, Arity: -2, Flags: Grows, Keys: allKeys, Across: hyperLogLogMerge, Help: Help{
		Summary: "Merges HyperLogLogs into one", Since: "2.8.9", Group: groupHyperLogLog,
		Complexity: perKey,
		ACL:        aclHyperLogLog, KeyFlags: []string{"RW", "access", "insert"}, OtherKeyFlags: keyRead,
		Args: []Argument{
			{Name: "destkey", Kind: "key"}, {Name: "sourcekey", Kind: "key", Flags: []string{"multiple"}},
		}}},
}

const groupHyperLogLog = "hyperloglog"

var aclHyperLogLog = []string{"hyperloglog"}

// hyperLogLog reads the key's value into h, merging the siblings that a network partition may have left. v is nil if
// there is no value. If the value is not a HyperLogLog, it replies with an error and ok is false.
func (c *Call) hyperLogLog(h *hyperLogLog) (v *causal.Version, ok bool) {
	v, ok = c.text()
	if !ok || v == nil {
		return v, ok
	}
	if !causal.IsHyperLogLog(v.Payload) {
		c.fail("WRONGTYPE Key is not a valid HyperLogLog string value.")
		return nil, false
	}
	if !h.decode(v.Payload) {
		c.fail("INVALIDOBJ Corrupted HLL object detected")
		return nil, false
	}
	if len(c.Row.Versions) > 1 {
		h.mergeVersions(c.Row.Versions, c.Now)
	}
	return v, true
}

// mergeVersions merges those of the versions that are live HyperLogLogs.
func (h *hyperLogLog) mergeVersions(versions []causal.Version, now int64) {
	for i := range versions {
		var other hyperLogLog
		if x := &versions[i]; x.Live(now) && isString(x) &&
			causal.IsHyperLogLog(causal.PlainText(x)) && other.decode(causal.PlainText(x)) {
			h.merge(&other)
		}
	}
}

// withHyperLogLogs returns the union of a HyperLogLog and those among its siblings. Any other string is unchanged.
func withHyperLogLogs(text []byte, siblings []causal.Version, now int64) []byte {
	if !causal.IsHyperLogLog(text) {
		return text
	}
	var own hyperLogLog
	valid := own.decode(text)
	all := own
	all.mergeVersions(siblings, now)
	if !valid || all == own {
		return text
	}
	return all.encode()
}

func hyperLogLogAdd(c *Call) {
	s, ok := c.openString()
	if !ok {
		return
	}
	var header [hllHeaderSize]byte
	s.read(header[:], 0)
	if s.Len() == hllDenseSize && string(header[:5]) == hllDenseHeader[:5] && c.Row.LiveCount(c.Now) == 1 {
		addToDense(c, &s, string(header[:]) == hllDenseHeader)
	} else {
		addToDecoded(c)
	}
	if len(c.Dots) > 0 {
		c.event(StringEvents, "pfadd")
		c.int(1)
	}
}

// addToDense adds the arguments to a dense HyperLogLog without decoding it, and writes it if a register changes. stale
// says that its header needs no change then.
func addToDense(c *Call, s *stringValue, stale bool) {
	changed := false
	for _, element := range c.Args {
		register, run := hllObserve(element)
		changed = raiseDense(s, register, run) || changed
	}
	c.int(0)
	if !changed {
		return
	}
	if !stale {
		s.write(0, []byte(hllDenseHeader))
	}
	s.close()
}

// addToDecoded is addToDense for a key that is missing, is sparse or has siblings. If the value is not a HyperLogLog,
// it replies with an error.
func addToDecoded(c *Call) {
	var h hyperLogLog
	v, ok := c.hyperLogLog(&h)
	if !ok {
		return
	}
	changed := v == nil
	for _, element := range c.Args {
		changed = h.add(element) || changed
	}
	c.int(0)
	if changed {
		c.keep(v, h.encode())
	}
}

// hyperLogLogs merges the HyperLogLogs of several keys, or returns an error text.
func (s *Space) hyperLogLogs(keys [][]byte) (all hyperLogLog, errText string) {
	if !s.Has(keys...) {
		return all, s.lack()
	}
	for _, key := range keys {
		r := s.On(key, func(c *Call) {
			var h hyperLogLog
			if _, ok := c.hyperLogLog(&h); ok {
				all.merge(&h)
			}
		})
		if r.Form == Error {
			return all, r.Err
		}
	}
	return all, ""
}

func hyperLogLogCount(s *Space, keys [][]byte) Reply {
	all, errText := s.hyperLogLogs(keys)
	if errText != "" {
		return Reply{Form: Error, Err: errText}
	}
	return Reply{Form: Int, Int: all.count()}
}

func hyperLogLogMerge(s *Space, keys [][]byte) Reply {
	all, errText := s.hyperLogLogs(keys)
	if errText != "" {
		return Reply{Form: Error, Err: errText}
	}
	s.On(keys[0], func(c *Call) {
		v, _ := c.text()
		c.keep(v, all.encode())
		c.event(StringEvents, "pfadd")
	})
	return Reply{Form: OK}
}
