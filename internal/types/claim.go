package types

import (
	"slices"
	"strconv"

	"shoal/internal/causal"
)

// claimCommands are conditional writes: among concurrent clients, only one succeeds. SET NX is one too.
var claimCommands = []*Command{
	{Name: "setnx", Code: 96 | Writes, Class: OnlyHome, Arity: 3, Flags: Fast | Grows | InPlace, Keys: oneKey,
		Run: setNew, Help: Help{
			Summary: "Sets a key if it does not exist; only one concurrent client succeeds", Since: "1.0.0",
			Group: groupString, Complexity: constant,
			ACL: aclString, KeyFlags: keyUpdate, Args: []Argument{argKey, argValue}}},
	{Name: "msetnx", Code: 99 | Writes, Class: OnlyHome, Arity: -3, Flags: Grows, Keys: keyPairs, Across: setAllNew,
		Help: Help{
			Summary: "Sets keys if none of them exists; only one concurrent client succeeds", Since: "1.0.1",
			Group: groupString, Complexity: perKey,
			ACL: aclString, KeyFlags: keyInsert, Args: []Argument{
				{Name: "data", Kind: "block", Flags: []string{"multiple"}, Args: []Argument{argKey, argValue}},
			}}},
	{Name: "getdel", Code: 97 | Writes, Class: PrefersHome, Arity: 2, Flags: Fast, Keys: oneKey, Run: getDel,
		Help: Help{
			Summary: "Returns the value of a key and removes it; only one concurrent client gets it", Since: "6.2.0",
			Group: groupString, Complexity: constant,
			ACL: aclString, KeyFlags: keyPop, Args: []Argument{argKey}}},
	{Name: "delifeq", Code: 98 | Writes, Class: OnlyHome, Arity: 3, Flags: Fast | Dots, Keys: oneKey, Run: delIfEqual,
		Help: Help{
			Summary: "Removes a key if it has the given value, such as a lock's token", Since: "0.1.0",
			Group: groupString, Complexity: perSibling,
			ACL: aclString, KeyFlags: keyRemove, Args: []Argument{argKey, argValue}}},
	{Name: "fence", Code: 100, Arity: -2, Flags: Fast | Dots, Keys: oneKey, Run: fence, Help: Help{
		Summary: "Returns a lock's fencing token, which increases with each holder, if the lock has the given value",
		Since:   "0.1.0",
		Group:   groupString, Complexity: constant,
		ACL: aclString, KeyFlags: keyRead, Args: []Argument{argKey, optional(argValue)}}},
}

func setNew(c *Call) {
	c.int(0)
	if c.shown() == nil {
		c.put(c.Args[0], 0)
		c.event(StringEvents, "set")
		c.Conditional = true
		c.int(1)
	}
}

// setAllNew is MSETNX key value ...
func setAllNew(s *Space, args [][]byte) Reply {
	if len(args)%2 != 0 {
		return Reply{Form: Error, Err: "ERR wrong number of arguments for 'msetnx' command"}
	}
	x := SetAll{Pairs: args, options: options{words: []string{"nx"}}}
	return x.run(s)
}

func getDel(c *Call) {
	if v, ok := c.text(); ok && v != nil {
		deleteKey(c)
		c.event(GenericEvents, "del")
		c.Conditional = true
		c.bulk(v.Payload)
	}
}

// fence replies with the hybrid logical clock of the value, as a string because it exceeds 2^53. It increases with each
// conditional write: the next one has seen what this one left, which is kept for longer than the clock skew.
func fence(c *Call) {
	if len(c.Args) > 1 {
		c.fail("ERR wrong number of arguments for 'fence' command")
		return
	}
	v, ok := c.text()
	if !ok || v == nil || len(c.Args) == 1 && string(v.Payload) != string(c.Args[0]) {
		return
	}
	// A former holder can still change the TTL on one side of a network partition, which must not raise its number. A
	// strong database has no such side, and the replicas of all releases must compute the same number.
	number := v.Source().HLC
	if c.Rules.Strong {
		number = v.HLC
	}
	c.bulk(strconv.AppendUint(nil, number, 10))
}

// delIfEqual removes only the versions that match. A client that cleans up a lock it may not have acquired must not
// remove another client's concurrent sibling.
func delIfEqual(c *Call) { removeEqual(c, c.Args[0]) }

func removeEqual(c *Call, value []byte) {
	c.flat()
	c.int(0)
	c.ReadsState = true
	if slices.ContainsFunc(c.Row.Versions, func(v causal.Version) bool { return v.Kind == causal.KindCount }) {
		if v := c.current(); v != nil && string(v.Payload) == string(value) {
			c.remove()
			c.event(GenericEvents, "del")
			c.int(1)
		}
		return
	}
	var equal []causal.Version // concurrent TTL changes leave several copies of one value
	var dots []causal.Dot
	for i := range c.Row.Versions {
		v := &c.Row.Versions[i]
		if v.Live(c.Now) && isString(v) && string(causal.PlainText(v)) == string(value) {
			equal, dots = append(equal, *v), append(dots, v.Dot)
		}
	}
	if len(equal) == 0 {
		return
	}
	t := c.version(causal.KindTombstone)
	c.over(&t, equal)
	c.Row.ReplacedBy(&t, equal)
	c.After = c.Row.Discard(causal.Context{Dots: dots}).Add(t)
	c.event(GenericEvents, "del")
	c.int(1)
}
