package types

import (
	"math"
	"math/big"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

var counterCommands = []*Command{
	{Name: "incr", Code: 32 | Writes, Arity: 2, Flags: Fast | Grows, Keys: oneKey, Run: incrementBy(1), Help: Help{
		Summary: "Increments an integer by one; a missing key counts as zero", Since: "1.0.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyExchange, Args: []Argument{argKey}}},
	{Name: "decr", Code: 33 | Writes, Arity: 2, Flags: Fast | Grows, Keys: oneKey, Run: incrementBy(-1), Help: Help{
		Summary: "Decrements an integer by one; a missing key counts as zero", Since: "1.0.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyExchange, Args: []Argument{argKey}}},
	{Name: "incrby", Code: 34 | Writes, Arity: 3, Flags: Fast | Grows, Keys: oneKey, Run: increment, Help: Help{
		Summary: "Increments an integer; a missing key counts as zero", Since: "1.0.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyExchange, Args: []Argument{argKey, integer("increment")}}},
	{Name: "decrby", Code: 35 | Writes, Arity: 3, Flags: Fast | Grows, Keys: oneKey, Run: decrement, Help: Help{
		Summary: "Decrements an integer; a missing key counts as zero", Since: "1.0.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyExchange, Args: []Argument{argKey, integer("decrement")}}},
	{Name: "incrbyfloat", Code: 36 | Writes, Arity: 3, Flags: Fast | Grows, Keys: oneKey, Run: incrementFloat,
		Help: Help{
			Summary: "Increments a floating-point number; a missing key counts as zero", Since: "2.6.0",
			Group:      groupString,
			Complexity: constant,
			ACL:        aclString, KeyFlags: keyExchange,
			Args: []Argument{argKey, {Name: "increment", Kind: "double"}}}},
}

// The value of a counter is the newest string, if any, plus the increments. Increments are stored in a separate version
// that replaces no string, so only a write that has seen a string replaces it.

func incrementBy(n int64) func(*Call) { return func(c *Call) { c.increment(n) } }

func increment(c *Call) {
	if n, ok := ParseInt(c.Args[0]); ok {
		c.increment(n)
		return
	}
	c.fail(errNotInteger)
}

func decrement(c *Call) {
	switch n, ok := ParseInt(c.Args[0]); {
	case !ok:
		c.fail(errNotInteger)
	case n == math.MinInt64:
		c.fail(errDecrement)
	default:
		c.increment(-n)
	}
}

// increment adds to the coordinator's row without reading other replicas; their increments count regardless. An error
// sets ReadsState, because one replica's row cannot prove that the value is not a number.
func (c *Call) increment(by int64) {
	v, ok := c.addTo()
	if !ok {
		return
	}
	have := int64(0)
	if v != nil {
		n, ok := ParseInt(v.Payload)
		if !ok {
			c.ReadsState = true
			c.fail(errNotInteger)
			return
		}
		have = n
	}
	sum, ok := tally.AddInt(have, by)
	if !ok && by != 0 {
		c.ReadsState = true
		c.fail(errOverflow)
		return
	}
	c.add(tally.Whole(by), v)
	c.event(StringEvents, "incrby")
	c.int(sum)
}

// addTo returns the value to increment, or nil if there is none. ok is false if the key has another type.
func (c *Call) addTo() (v *causal.Version, ok bool) {
	if v = c.current(); v != nil && v.Kind != causal.KindString {
		c.ReadsState = true
		c.fail(errWrongType)
		return nil, false
	}
	return v, true
}

func incrementFloat(c *Call) {
	v, ok := c.addTo()
	if !ok {
		return
	}
	have := new(big.Float).SetPrec(tally.Mantissa)
	if v != nil {
		have, ok = tally.ParseFloat(v.Payload)
	}
	by, ok2 := tally.ParseFloat(c.Args[0])
	if !ok || !ok2 {
		c.ReadsState = !ok
		c.fail(errNotFloat)
		return
	}
	after, ok := tally.SumOfFloats(have, by)
	if !ok {
		c.fail(errInfinite)
		return
	}
	c.add(after.Minus(tally.OfFloat(have)), v)
	c.event(StringEvents, "incrbyfloat")
	c.bulk(after.Append(nil))
}

// add writes an increment of the value v. If v is nil, the counter restarts and earlier increments are discarded.
func (c *Call) add(by tally.Amount, v *causal.Version) {
	t, expiry := c.rowCounts(), int64(0)
	expiry, t.Until = c.newestExpiry()
	if v == nil {
		t.EndAll(uint64(c.Sealed))
	}
	t.Fold(uint64(c.Horizon))
	if v == nil && c.Rules.hasTTLRegisters() {
		t.Until = deletedAt(c.Row.Versions)
	}
	left := causal.Row{Vector: c.Row.Vector}
	for i := range c.Row.Versions {
		x := c.Row.Versions[i]
		if isString(&x) && x.Live(c.Now) {
			left = left.Add(x)
		}
	}
	n := c.version(causal.KindCount)
	n.Expiry = expiry
	t.Add(by, uint64(n.Dot.Actor), n.HLC)
	n.Payload = t.Append(c.payloadRoom(t.UsualSize()))
	if c.Rules.hasTTLRegisters() {
		n.Follow(restartedAt(c, t, n.HLC))
	}
	if len(left.Versions) == 0 {
		c.After = c.Rules.Arena.Overwrite(c.Row, n)
	} else {
		c.After = left.Add(n)
	}
}

// deletedAt returns the HLC of a row's newest tombstone, or 0. A deletion clears the TTL, so a counter that is
// created after it must not take the TTL from a concurrent increment of the old one.
func deletedAt(versions []causal.Version) (hlc uint64) {
	for i := range versions {
		if v := &versions[i]; v.Kind == causal.KindTombstone {
			hlc = max(hlc, v.HLC)
		}
	}
	return hlc
}

// restartedAt returns the argument of causal.Version.Follow for an increment at hlc that was added to t.
func restartedAt(c *Call, t *tally.Tally, hlc uint64) uint64 {
	if !t.Cancelled() {
		return 0
	}
	for i := range c.Row.Versions {
		if v := &c.Row.Versions[i]; v.Kind == causal.KindCount && c.Row.Live(v, c.Now) {
			hlc = min(hlc, v.Began())
		}
	}
	return hlc
}

// newestExpiry returns the key's expiry according to the newest write that set it, and the HLC of that write.
func (c *Call) newestExpiry() (expiry int64, until uint64) {
	for i := range c.Row.Versions {
		v := &c.Row.Versions[i]
		if !c.Row.Live(v, c.Now) || v.Kind.Element() {
			continue
		}
		if at := v.TTLSetAt(); at >= until {
			expiry, until = v.Expiry, at
		}
	}
	return expiry, until
}

func isString(v *causal.Version) bool {
	return v.Kind == causal.KindString || v.Kind == causal.KindOverCounts
}

// rowCounts merges the counter state of the row, with the increments from before the key last expired cancelled. The
// result is valid until the next use of c.tally.
func (c *Call) rowCounts() *tally.Tally {
	t, row := &c.tally, &c.Row
	t.Reset()
	if len(row.Versions) > 1 {
		lapsed := row.LapsedAt(c.Now)
		for i := range row.Versions {
			if v := &row.Versions[i]; v.Kind == causal.KindCount && !row.Live(v, lapsed) {
				t.Join(v.Payload, uint64(v.Dot.Actor))
			}
		}
		t.End()
	}
	joinCounts(t, row.Versions)
	return t
}

func joinCounts(t *tally.Tally, versions []causal.Version) {
	for i := range versions {
		if v := &versions[i]; v.Counts() {
			t.Join(v.Payload, uint64(v.Dot.Actor))
		}
	}
}

// current returns the key's value as plain commands see it, or nil if there is none. A counter appears as a string. A
// key exists while any of its versions is live. Expired increments count too, if the key has existed ever since.
func (c *Call) current() *causal.Version {
	v := c.Row.Visible(c.Now)
	switch {
	case v == nil || v.Kind == causal.KindString && len(c.Row.Versions) == 1:
		return v
	case v.Kind.Element():
		c.value = *v
		c.value.Expiry = c.collectionExpiry(v.Kind)
		return &c.value
	case v.Kind != causal.KindCount && !isString(v):
		return v
	}
	return c.counted(v)
}

// maxIntText is the length of the longest int64 in decimal.
const maxIntText = 20

// counted computes the value of a key that was incremented, or whose increments were overwritten. v is its visible
// version.
func (c *Call) counted(v *causal.Version) *causal.Version {
	var text *causal.Version
	adds, countLives := false, false
	for i := range c.Row.Versions {
		x := &c.Row.Versions[i]
		if x.Kind == causal.KindCount {
			adds, countLives = true, countLives || c.Row.Live(x, c.Now)
		}
		if isString(x) && x.Live(c.Now) && (text == nil || x.Compare(text) > 0) {
			text = x
		}
	}
	c.value = *v
	v = &c.value
	v.Kind, v.Flags = causal.KindString, 0
	v.Expiry, _ = c.newestExpiry()
	if text != nil {
		v.Payload = causal.PlainText(text)
		// A string keeps its own TTL, whatever was set for a sibling or a count. Only a count that adds to it can
		// outlast it.
		if end := lastCopyExpiry(c.Row, text); countLives && causal.IsNumber(v.Payload) {
			v.Expiry = laterExpiry(v.Expiry, end)
		} else {
			v.Expiry = end
		}
	}
	if !adds {
		return v
	}
	counts := c.rowCounts()
	sum := counts.Total()
	if text != nil {
		if counts.AllCancelled() { // the string keeps its own spelling, such as 007
			return v
		}
		base, ok := tally.OfText(v.Payload)
		if !ok { // a non-numeric string written concurrently with the increments
			return v
		}
		sum = sum.Plus(base)
	}
	v.Payload = sum.Append(c.payloadRoom(maxIntText))
	return v
}

// over makes v record the increments in the versions that it replaces. If there are none, v is unchanged.
func (c *Call) over(v *causal.Version, gone []causal.Version) {
	if versionsWithCounts(gone) == 0 {
		return
	}
	stays := func(x causal.Version) bool {
		return x.Counts() && !slices.ContainsFunc(gone, func(y causal.Version) bool { return y.Dot == x.Dot })
	}
	t := &c.tally
	t.Reset()
	joinCounts(t, gone)
	if slices.ContainsFunc(c.Row.Versions, stays) {
		t.End()
	} else {
		t.EndAll(uint64(c.Sealed))
	}
	t.Until = 0
	v.Payload = c.draft.prefixed(t.Encode(), v.Payload)
	if v.Kind == causal.KindString {
		v.Kind = causal.KindOverCounts
	}
}

func versionsWithCounts(versions []causal.Version) (n int) {
	for i := range versions {
		if versions[i].Counts() {
			n++
		}
	}
	return n
}

// siblings counts the concurrent values of a row. Increments are part of the visible value, not a sibling of it, and
// all elements of a collection count as one.
func (c *Call) siblings(row causal.Row) (n int) {
	counts, elements := 0, 0
	if row.Large() && !row.AllExpired(c.Now) {
		elements = 1
	}
	for i := range row.Versions {
		switch v := &row.Versions[i]; {
		case !row.Live(v, c.Now):
		case isString(v):
			n++
		case v.Kind.Element():
			elements = 1
		default:
			counts = 1
		}
	}
	return max(n, counts) + elements
}

// payloadRoom returns an empty slice with room for a short payload. A Call that only views a row may have no Rules.
func (c *Call) payloadRoom(n int) []byte {
	if c.Rules == nil {
		return make([]byte, 0, n)
	}
	return c.Rules.Bytes.Take(n)
}

// lastCopyExpiry returns when a string ends. Concurrent changes of its TTL leave a copy each, and it lasts with any.
func lastCopyExpiry(row causal.Row, text *causal.Version) int64 {
	end := text.Expiry
	for i := range row.Versions {
		if v := &row.Versions[i]; isString(v) && v.Source().Dot == text.Source().Dot {
			end = laterExpiry(end, v.Expiry)
		}
	}
	return end
}

// laterExpiry takes 0 for never.
func laterExpiry(a, b int64) int64 {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}
