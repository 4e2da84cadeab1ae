package types

import (
	"math"
	"slices"

	"shoal/internal/causal"
)

const flagsExpire = Fast | InPlace | Retimes

var expiryCommands = []*Command{
	{Name: "expire", Code: 48 | Writes, Arity: -3, Flags: flagsExpire, Keys: oneKey, Run: expire(seconds, false),
		Help: helpExpire("Sets a key's TTL in seconds", "1.0.0", argSeconds)},
	{Name: "pexpire", Code: 49 | Writes, Arity: -3, Flags: flagsExpire, Keys: oneKey, Run: expire(millis, false),
		Help: helpExpire("Sets a key's TTL in milliseconds", "2.6.0", argMillis)},
	{Name: "expireat", Code: 50 | Writes, Arity: -3, Flags: flagsExpire, Keys: oneKey, Run: expire(seconds, true),
		Help: helpExpire("Sets a key to expire at a Unix time in seconds", "1.2.0", argUnix)},
	{Name: "pexpireat", Code: 51 | Writes, Arity: -3, Flags: flagsExpire, Keys: oneKey, Run: expire(millis, true),
		Help: helpExpire("Sets a key to expire at a Unix time in milliseconds", "2.6.0", argUnixMs)},
	{Name: "ttl", Code: 52, Arity: 2, Flags: Fast | InPlace | Peeks, Keys: oneKey, Run: expires(seconds, false),
		Help: helpTTL("Returns a key's TTL in seconds", "1.0.0", tipsVaries)},
	{Name: "pttl", Code: 53, Arity: 2, Flags: Fast | InPlace | Peeks, Keys: oneKey, Run: expires(millis, false),
		Help: helpTTL("Returns a key's TTL in milliseconds", "2.6.0", tipsVaries)},
	{Name: "expiretime", Code: 54, Arity: 2, Flags: Fast | InPlace | Peeks, Keys: oneKey, Run: expires(seconds, true),
		Help: helpTTL("Returns the Unix time in seconds at which a key expires", "7.0.0", nil)},
	{Name: "pexpiretime", Code: 55, Arity: 2, Flags: Fast | InPlace | Peeks, Keys: oneKey, Run: expires(millis, true),
		Help: helpTTL("Returns the Unix time in milliseconds at which a key expires", "7.0.0", nil)},
	{Name: "persist", Code: 56 | Writes, Arity: 2, Flags: flagsExpire, Keys: oneKey, Run: persist, Help: Help{
		Summary: "Removes a key's TTL", Since: "2.2.0", Group: groupGeneric, Complexity: constant,
		ACL: aclKeyspace, KeyFlags: keyUpdate, Args: []Argument{argKey}}},
	{Name: "getex", Code: 57 | Writes, Arity: -2, Flags: flagsExpire, Keys: oneKey, Run: getExpiring, Help: Help{
		Summary: "Returns the value of a key and changes its TTL", Since: "6.2.0", Group: groupString,
		Complexity: constant,
		ACL:        aclString, KeyFlags: keyExchange,
		Args: []Argument{argKey, Choice("expiration", append(timeChoices[:4:4], Token("persist", "PERSIST"))...)}}},
}

func helpExpire(summary, since string, when Argument) Help {
	return Help{Summary: summary, Since: since, Group: groupGeneric, Complexity: constant, ACL: aclKeyspace,
		KeyFlags: keyUpdate,
		Args: []Argument{
			argKey, when,
			Choice("condition", Token("nx", "NX"), Token("xx", "XX"), Token("gt", "GT"), Token("lt", "LT")),
		}}
}

func helpTTL(summary, since string, tips []string) Help {
	return Help{
		Summary: summary, Since: since, Group: groupGeneric, Complexity: constant, ACL: aclKeyspace, Tips: tips,
		KeyFlags: keyRead, Args: []Argument{argKey},
	}
}

// expire implements EXPIRE and its variants: key time [NX | XX | GT | LT].
func expire(u unit, absolute bool) func(*Call) {
	return func(c *Call) {
		o, ok := c.conditions(c.Args[1:])
		if !ok {
			return
		}
		n, ok := ParseInt(c.Args[0])
		if !ok {
			c.fail(errNotInteger)
			return
		}
		at, ok := c.moment(n, u, absolute)
		if !ok {
			c.failExpiry()
			return
		}
		c.int(0)
		if v := c.shown(); v != nil && o.allow(v.Expiry, at) {
			c.end(at)
			c.int(1)
		}
	}
}

// conditions reads the options of EXPIRE.
func (c *Call) conditions(args [][]byte) (o condition, ok bool) {
	for _, arg := range args {
		switch {
		case Is(arg, "nx"):
			o.nx = true
		case Is(arg, "xx"):
			o.xx = true
		case Is(arg, "gt"):
			o.gt = true
		case Is(arg, "lt"):
			o.lt = true
		default:
			c.failOption(arg)
			return o, false
		}
	}
	switch {
	case o.nx && (o.xx || o.gt || o.lt):
		c.fail(errNXvsXX)
		return o, false
	case o.gt && o.lt:
		c.fail(errGTvsLT)
		return o, false
	}
	return o, true
}

// condition says when an expiry may be changed.
type condition struct{ nx, xx, gt, lt bool }

// allow reports whether the expiry may change from have to at. A have of 0 means no TTL and counts as the latest.
func (o condition) allow(have, at int64) bool {
	switch {
	case o.nx && have != 0, o.xx && have == 0:
		return false
	case o.gt && (have == 0 || at <= have), o.lt && have != 0 && at >= have:
		return false
	}
	return true
}

// end sets the key's expiry. A time in the past deletes the key, because a tombstone is garbage-collected sooner than
// an expired version.
func (c *Call) end(at int64) {
	if at <= c.Now {
		c.remove()
		c.event(GenericEvents, "del")
		return
	}
	c.renew(at)
	c.event(GenericEvents, "expire")
}

// renew sets the expiry of every live value; 0 removes it. Each new version replaces only its own value, so concurrent
// values stay siblings. They are written in HLC order, so GET keeps returning the same one. All counts form one value.
// The elements of a collection are not rewritten: one TTL version covers them.
func (c *Call) renew(expiry int64) {
	if c.Row.Large() {
		c.renewLarge(expiry)
		return
	}
	if text, ok := largeString(c); ok {
		renewLargeString(c, text, expiry)
		return
	}
	counted := slices.ContainsFunc(c.Row.Versions, func(v causal.Version) bool { return v.Kind == causal.KindCount })
	elements := slices.ContainsFunc(c.Row.Versions, func(v causal.Version) bool {
		return v.Kind.Element() && v.Live(c.Now)
	})
	var kept, renewed []causal.Version
	if counted && len(c.Row.Versions) == 1 { // the arena would keep a long string alive
		kept, renewed = c.Rules.Arena.Versions(1), c.Rules.Arena.Versions(1)
	}
	for _, x := range byHLC(c.Row.Versions) {
		switch live := c.Row.Live(&x, c.Now); {
		case live && x.Kind.Element():
			x.Expiry = expiry
			kept = append(kept, x)
		case live && x.Kind != causal.KindCount:
			renewed = append(renewed, copyOf(c, &x, expiry))
		case !live && !counted && !x.IsTTL() && !x.Kind.Element(): // the new TTL would revive an element
			kept = append(kept, x)
		}
	}
	if counted {
		v, t := c.version(causal.KindCount), c.rowCounts()
		t.Until = v.HLC
		v.Payload, v.Expiry = t.Append(c.payloadRoom(t.UsualSize())), expiry
		if c.Rules.hasTTLRegisters() {
			v.Follow(0)
		}
		renewed = append(renewed, v)
	}
	if shown := c.Row.Visible(c.Now); elements && shown.Kind.Element() {
		had := uint64(0)
		for _, x := range c.Row.Versions {
			if c.Row.Live(&x, c.Now) && !x.Kind.Element() {
				had = max(had, x.HLC)
			}
		}
		for i := range renewed { // keep them older than the collection; their dots preserve their order
			renewed[i].HLC = min(had, shown.HLC-1)
		}
	}
	if elements {
		renewed = append(renewed, c.collectionTTLVersion(expiry))
	}
	slices.SortFunc(kept, func(a, b causal.Version) int { return a.Dot.Compare(b.Dot) })
	c.compose(kept, renewed)
}

// persist removes the TTL and replies whether the key had one. As for TTL, that refers to the visible value.
// A merge can leave a collection of which only the older elements have a TTL.
func persist(c *Call) {
	c.int(0)
	v := c.shown()
	if v != nil && (v.Expiry != 0 || v.Kind.Element() && c.Row.HasExpiringElement(c.Now)) {
		c.renew(0)
		c.event(GenericEvents, "persist")
		c.int(1)
	}
}

// getExpiring is GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST].
func getExpiring(c *Call) {
	o, ok := c.options(c.Args, "persist")
	if !ok {
		return
	}
	v, ok := c.text()
	if !ok || v == nil {
		return
	}
	at, ok := c.expiry(&o)
	if !ok {
		return
	}
	if o.unit != 0 {
		c.end(at)
	} else if o.has("persist") && v.Expiry != 0 {
		c.renew(0)
		c.event(GenericEvents, "persist")
	}
	c.bulk(v.Payload)
}

// Special replies of TTL and its variants.
const (
	neverExpires = -1
	noSuchKey    = -2
)

// expires implements TTL and its variants. The remaining time is measured by the coordinator's clock, because another
// node's clock may not be the one that decides expiry.
func expires(u unit, absolute bool) func(*Call) {
	return func(c *Call) {
		switch v := c.shown(); {
		case v == nil:
			c.int(noSuchKey)
		case v.Expiry == 0:
			c.int(neverExpires)
		case absolute:
			c.int(rounded(v.Expiry, u))
		default:
			c.int(rounded(max(0, v.Expiry-c.Wall()), u))
		}
	}
}

// rounded converts ms to the unit, rounding to the nearest as Redis does.
func rounded(ms int64, u unit) int64 {
	half := int64(u) / 2
	if ms > math.MaxInt64-half {
		return ms / int64(u)
	}
	return (ms + half) / int64(u)
}
