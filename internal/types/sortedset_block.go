package types

import "shoal/internal/causal"

var blockingSortedSetCommands = []*Command{
	{Name: "bzpopmin", Code: 236 | Writes, Class: PrefersHome, Arity: -3, Flags: Fast, Keys: keysThenTimeout,
		Across: sortedSetBlockPop(false), Wait: waitsForKeys(causal.KindSortedSet), Help: Help{
			Summary: "Pops the lowest-scoring member of the first non-empty sorted set; blocks if all are empty",
			Since:   "5.0.0", Group: groupSortedSet, Complexity: perRange,
			ACL: aclBlockingSortedSet, KeyFlags: keyPop, Args: []Argument{argKeys, argTimeout}}},
	{Name: "bzpopmax", Code: 237 | Writes, Class: PrefersHome, Arity: -3, Flags: Fast, Keys: keysThenTimeout,
		Across: sortedSetBlockPop(true), Wait: waitsForKeys(causal.KindSortedSet), Help: Help{
			Summary: "Pops the highest-scoring member of the first non-empty sorted set; blocks if all are empty",
			Since:   "5.0.0", Group: groupSortedSet, Complexity: perRange,
			ACL: aclBlockingSortedSet, KeyFlags: keyPop, Args: []Argument{argKeys, argTimeout}}},
	{Name: "bzmpop", Code: 238 | Writes, Class: PrefersHome, Arity: -5, Flags: LargeReply, Keys: Keys{Counted: 2},
		Across: sortedSetBlockTake,
		Wait:   waitsForCounted(causal.KindSortedSet), Help: Help{
			Summary: "Pops members from the first non-empty sorted set; blocks if all are empty", Since: "7.0.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclBlockingSortedSet, KeyFlags: keyPop, Args: []Argument{argTimeout, argNumKeys, argKeys,
				{Name: "where", Kind: "oneof", Args: []Argument{Token("min", "MIN"), Token("max", "MAX")}}, argCount}}},
}

var aclBlockingSortedSet = []string{"sortedset", "blocking"}

// sortedSetBlockPop is BZPOPMIN and BZPOPMAX key [key ...] timeout. It replies with the key, a member and its score.
func sortedSetBlockPop(greatest bool) func(s *Space, args [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		if _, errText := parseTimeout(args[len(args)-1]); errText != "" {
			return failure(errText)
		}
		return s.firstOf(args[:len(args)-1], func(c *Call) {
			if list, ok := c.popScores(greatest, 1); ok && len(list) > 0 {
				b := appendBulk(appendBulk(appendArray(nil, 3), c.Key), list[0].member)
				c.Reply = Reply{Form: Tree, Value: appendDouble(b, list[0].score)}
			}
		})
	}
}

// sortedSetBlockTake is BZMPOP timeout numkeys key [key ...] MIN|MAX [COUNT n].
func sortedSetBlockTake(s *Space, args [][]byte) Reply {
	t, errText := parseTake(args[1:], "min", "max")
	if errText == "" {
		_, errText = parseTimeout(args[0])
	}
	if errText != "" {
		return failure(errText)
	}
	return s.firstOf(t.keys, t.fromSortedSet)
}
