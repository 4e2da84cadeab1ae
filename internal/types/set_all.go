package types

import "math"

const codeSetAll = 423 | Writes

var setAllCommands = []*Command{
	{Name: "msetex", Code: codeSetAll, ClassByArgs: classOfSetAll, Arity: -4, Flags: Grows,
		Keys:   Keys{Counted: 1, CountedValues: 1},
		Across: setAll, Help: Help{
			Summary: "Sets several keys with one TTL, optionally only if none or all of them exist", Since: "8.4.0",
			Group: groupString, Complexity: perKey,
			ACL: aclString, Tips: tipsAllOK, KeyFlags: keyOverwrite, Args: []Argument{
				integer("numkeys"),
				{Name: "data", Kind: "block", Flags: []string{"multiple"}, Args: []Argument{argKey, argValue}},
				Choice("condition", Token("nx", "NX"), Token("xx", "XX")), argExpiration}}},
}

// SetAll is a call of MSETEX or MSETNX.
type SetAll struct {
	Pairs   [][]byte // keys and values
	Options [][]byte // the arguments after them

	options options
	expiry  int64
}

// OnlyNew reports whether the call requires that none of its keys exists.
func (x *SetAll) OnlyNew() bool { return x.options.has("nx") }

// OnlyExisting reports whether the call requires that all of its keys exist.
func (x *SetAll) OnlyExisting() bool { return x.options.has("xx") }

// ParseSetAll parses the arguments of MSETEX. A relative TTL counts from now, in unix ms.
func ParseSetAll(args [][]byte, now int64) (x SetAll, errText string) {
	n, ok := ParseInt(args[0])
	switch args = args[1:]; {
	case !ok || n < 1 || n > math.MaxInt32:
		return x, "ERR invalid numkeys value"
	case 2*n > int64(len(args)):
		return x, "ERR wrong number of key-value pairs"
	}
	x.Pairs, x.Options = args[:2*n], args[2*n:]
	c := Call{Code: codeSetAll, Snapshot: Snapshot{Now: now}}
	if x.options, ok = c.options(x.Options, "nx", "xx", "keepttl"); ok {
		x.expiry, _ = c.expiry(&x.options)
	}
	return x, c.Reply.Err
}

// setAll is MSETEX numkeys key value ... [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL].
func setAll(s *Space, args [][]byte) Reply {
	x, errText := ParseSetAll(args, s.Wall())
	if errText != "" {
		return failure(errText)
	}
	return x.run(s)
}

// run sets a key that is named twice to its last value, as Redis does.
func (x *SetAll) run(s *Space) Reply {
	passes := true
	for i := 0; i < len(x.Pairs); i += 2 {
		switch key := x.Pairs[i]; {
		case !s.Has(key) && s.lack() != errNotGiven:
			return failure(s.lack())
		case x.OnlyNew() || x.OnlyExisting():
			passes = s.free(key) == x.OnlyNew() && passes
		}
	}
	if !passes {
		return Reply{Form: Int}
	}
	for i := 0; i < len(x.Pairs); i += 2 {
		s.On(x.Pairs[i], func(c *Call) {
			if x.options.has("keepttl") {
				overwrite(c, c.shown(), x.Pairs[i+1], &x.options, 0)
			} else {
				c.putUntil(x.Pairs[i+1], x.expiry)
			}
			c.Conditional, c.Swaps = x.OnlyNew(), x.OnlyExisting()
		})
	}
	return Reply{Form: Int, Int: 1}
}
