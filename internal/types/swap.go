package types

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/zeebo/xxh3"
)

// These commands write a string only if its value passes a comparison. They replace what they compared, so a lost vote
// could not be undone; see Call.Swaps.

var swapCommands = []*Command{
	{Name: "delex", Code: 421 | Writes, ClassByArgs: classOfDeleteIf, Arity: -2, Flags: Fast | MaySwap | InPlace,
		Keys: oneKey, Run: deleteIf,
		Help: Help{
			Summary: "Removes a key if its value passes a comparison; only one concurrent client succeeds",
			Since:   "8.4.0", Group: groupString, Complexity: perByte,
			ACL: aclString, KeyFlags: []string{"RW", "delete"},
			Args: []Argument{argKey, Choice("condition", comparisonChoices...)}}},
	{Name: "digest", Code: 422, Arity: 2, Flags: Fast, Keys: oneKey, Run: getDigest, Help: Help{
		Summary: "Returns the XXH3 hash of a value, for IFDEQ and IFDNE", Since: "8.4.0", Group: groupString,
		Complexity: perByte,
		ACL:        aclString, KeyFlags: keyRead, Args: []Argument{argKey}}},
}

// setIfCommand is the variant of SET with a comparison.
var setIfCommand = &Command{
	Name: "set", Code: 420 | Writes, Class: OnlyHome, Arity: -3, Flags: Grows | MaySwap, Keys: oneKey, Run: setIf,
}

var (
	comparisons       = []string{"ifeq", "ifne", "ifdeq", "ifdne"}
	setIfOptions      = append([]string{"nx", "xx", "get", "keepttl"}, comparisons...)
	comparisonChoices = []Argument{
		{Name: "ifeq-value", Kind: "string", Token: "IFEQ"},
		{Name: "ifne-value", Kind: "string", Token: "IFNE"},
		{Name: "ifdeq-digest", Kind: "string", Token: "IFDEQ"},
		{Name: "ifdne-digest", Kind: "string", Token: "IFDNE"},
	}
)

const (
	errDigest         = "ERR must be exactly 16 hexadecimal characters"
	errComparison     = "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"
	errComparisonType = "ERR Key should be of string type if conditions are specified"
)

// comparison is a condition on a string: one of comparisons, and the value or digest that follows it.
type comparison struct {
	word    string
	operand []byte
}

// wantsEqual reports whether the comparison passes for a value that matches its operand, and fails for any other.
func (x comparison) wantsEqual() bool { return x.word == "ifeq" || x.word == "ifdeq" }

// test compares a value. As in Redis, a malformed digest is an error only when there is a value.
func (x comparison) test(value []byte) (passes bool, errText string) {
	if x.word == "ifeq" || x.word == "ifne" {
		return bytes.Equal(value, x.operand) == x.wantsEqual(), ""
	}
	digest := digestOf(value)
	if len(x.operand) != len(digest) {
		return false, errDigest
	}
	return Is(x.operand, string(digest)) == x.wantsEqual(), ""
}

// digestOf returns a value's 64-bit XXH3 hash as 16 hexadecimal digits.
func digestOf(value []byte) []byte {
	return hex.AppendEncode(nil, binary.BigEndian.AppendUint64(nil, xxh3.Hash(value)))
}

// getDigest is DIGEST key.
func getDigest(c *Call) {
	if v, ok := c.text(); ok && v != nil {
		c.bulk(digestOf(v.Payload))
	}
}

// setVariant is Command.Variant of SET.
func setVariant(call [][]byte) *Command {
	if len(call) > 4 && slices.ContainsFunc(call[3:], func(arg []byte) bool { return wordOf(arg, comparisons) != "" }) {
		return setIfCommand
	}
	return nil
}

// setIf is SET key value IFEQ | IFNE | IFDEQ | IFDNE operand, with the other options of SET. A missing key is equal to
// nothing.
func setIf(c *Call) {
	o, ok := c.options(c.Args[1:], setIfOptions...)
	if !ok {
		return
	}
	expiry, ok := c.expiry(&o)
	if !ok {
		return
	}
	v, ok := c.text()
	if !ok {
		return
	}
	passes, errText := !o.comparison.wantsEqual(), ""
	if v != nil {
		if passes, errText = o.comparison.test(v.Payload); errText != "" {
			c.fail(errText)
			return
		}
	}
	if o.has("get") && v != nil {
		c.bulk(v.Payload)
	} else if !o.has("get") && passes {
		c.Reply.Form = OK
	}
	if !passes {
		return
	}
	overwrite(c, v, c.Args[0], &o, expiry)
	c.Swaps = true
	if o.comparison.wantsEqual() {
		storeAsTTLChange(c)
	}
}

// deleteIf is DELEX key [IFEQ | IFNE | IFDEQ | IFDNE operand].
func deleteIf(c *Call) {
	if len(c.Args) != 0 && len(c.Args) != 2 {
		c.failArity()
		return
	}
	c.int(0)
	if c.shown() == nil {
		return
	}
	if len(c.Args) == 0 {
		deleteKey(c)
		c.event(GenericEvents, "del")
		c.int(1)
		return
	}
	x := comparison{wordOf(c.Args[0], comparisons), c.Args[1]}
	v, ok := c.text()
	switch {
	case !ok:
		c.fail(errComparisonType)
		return
	case x.word == "":
		c.fail(errComparison)
		return
	}
	switch passes, errText := x.test(v.Payload); {
	case errText != "":
		c.fail(errText)
	case passes:
		removeShown(c, v.Payload)
		c.Swaps = true
	}
}
