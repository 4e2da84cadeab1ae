package types

import (
	"strconv"

	"shoal/internal/causal"
)

// objectCommands report the same properties of a value as in Redis.
var objectCommands = []*Command{
	{Name: "object|encoding", Code: 88, Arity: 3, Flags: Peeks, Keys: secondKey, Run: encoding,
		WithSettings: withEncodingLimits,
		Help:         helpObject("Returns the encoding that Redis would use for the value", "2.2.3", nil)},
	{Name: "object|refcount", Code: 89, Arity: 3, Flags: Peeks, Keys: secondKey, Run: references,
		Help: helpObject("Returns 1: values are not shared", "2.2.3", nil)},
	{Name: "object|idletime", Code: codeIdle, Arity: 3, Flags: Peeks, Keys: secondKey, Run: idle,
		Help: helpObject(
			"Returns the seconds since the last access, or since the last write if accesses are not tracked",
			"2.2.3", tipsVaries)},
	{Name: "object|freq", Code: codeRate, Arity: 3, Flags: Peeks, Keys: secondKey, Run: frequency,
		Help: helpObject("Returns the key's logarithmic access counter, which the LFU eviction policies use", "4.0.0",
			tipsVaries)},
	{Name: "memory|usage", Code: 92, Arity: -3, Flags: Peeks, Keys: secondKey, Run: usage, Help: Help{
		Summary: "Returns the bytes that a key and its value take on one replica", Since: "4.0.0", Group: groupGeneric,
		Complexity: constant,
		KeyFlags:   keyLook,
		Args: []Argument{
			argKey, {Name: "count", Kind: "integer", Token: "SAMPLES", Flags: []string{"optional"}},
		}}},
}

func helpObject(summary, since string, tips []string) Help {
	return Help{
		Summary: summary, Since: since, Group: groupGeneric, Complexity: constant, ACL: aclKeyspace, Tips: tips,
		KeyFlags: keyLook, Args: []Argument{argKey},
	}
}

// isInt reports whether the bytes are an integer in canonical form.
func isInt(b []byte) bool {
	n, ok := ParseInt(b)
	return ok && strconv.FormatInt(n, 10) == string(b)
}

func references(c *Call) {
	if c.shown() != nil {
		c.int(1)
	}
}

// versionOverhead is the overhead of a version: dot, timestamp, kind, expiry and vector entry.
const versionOverhead = 48

// usage is MEMORY USAGE key [SAMPLES count].
func usage(c *Call) {
	if len(c.Args) > 0 {
		if len(c.Args) != 2 || !Is(c.Args[0], "samples") {
			c.fail(errSyntax)
			return
		}
		if n, ok := ParseInt(c.Args[1]); !ok {
			c.fail(errNotInteger)
			return
		} else if n < 0 {
			c.fail(errSyntax)
			return
		}
	}
	if c.shown() == nil {
		return
	}
	c.int(int64(Usage(c.Key, c.Row)))
}

// Usage returns the bytes that a row takes on one replica, with its stored key.
func Usage(key []byte, row causal.Row) int {
	n := len(key)
	for _, v := range row.Versions {
		if v.Kind != causal.KindTombstone {
			n += versionOverhead + len(v.Payload)
		}
	}
	if e := row.Elements; e != nil {
		n += versionOverhead*e.Versions() + e.Bytes()
	}
	if row.Text != nil {
		n += row.Text.Len()
	}
	return n
}
