package types

// Commands on sets. SET is among those on strings.
var setCommands = []*Command{
	{Name: "sadd", Code: 160 | Writes, Arity: -3, Flags: Fast | Grows | Combines, Keys: oneKey, Run: setAdd,
		Help: helpSet("Adds members to a set and returns how many are new", "1.0.0", nil, keyInsert, argMembers)},
	{Name: "srem", Code: 161 | Writes, Arity: -3, Flags: Fast | Combines, Keys: oneKey, Run: setRemove,
		Help: helpSet("Removes members of a set and returns how many existed", "1.0.0", nil, keyTake, argMembers)},
	{Name: "smembers", Code: 162, Arity: 2, Flags: LargeReply, Keys: oneKey, Run: setMembers,
		Help: helpSet("Returns all members of a set", "1.0.0", tipsOrder, keyRead)},
	{Name: "scard", Code: 163, Arity: 2, Flags: Fast, Keys: oneKey, Run: setLen,
		Help: helpSet("Returns the number of a set's members", "1.0.0", nil, keyLook)},
	{Name: "sismember", Code: 164, Arity: 3, Flags: Fast, Keys: oneKey, Run: setHas,
		Help: helpSet("Returns whether a set has a member", "1.0.0", nil, keyLook, argMember)},
	{Name: "smismember", Code: 165, Arity: -3, Flags: Fast, Keys: oneKey, Run: setHasEach,
		Help: helpSet("Returns for each of several members whether a set has it", "6.2.0", nil, keyRead, argMembers)},
	{Name: "spop", Code: 166 | Writes, Class: PrefersHome, Arity: -2, Flags: Fast | Random, Keys: oneKey, Run: setPop,
		Help: helpSet("Removes and returns random members of a set",
			"1.0.0", tipsVaries, keyPop, optional(integer("count")))},
	{Name: "srandmember", Code: 167, Arity: -2, Flags: LargeReply | Random, Keys: oneKey, Run: setRandom,
		Help: helpSet("Returns random members of a set", "1.0.0", tipsVaries, keyRead, optional(integer("count")))},
	{Name: "sscan", Code: 168, Arity: -3, Flags: LargeReply, Keys: oneKey, Run: setScan,
		Help: helpSet("Iterates over the members of a set",
			"2.8.0", tipsVaries, keyRead, argsScan[1:]...)},

	{Name: "smove", Code: 169 | Writes, Class: PrefersHome, Arity: 4, Flags: Fast, Keys: twoKeys, Across: setMove,
		Help: Help{
			Summary: "Moves a member from one set to another", Since: "1.0.0", Group: groupSet, Complexity: perElement,
			ACL: aclSet, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
			Args: []Argument{{Name: "source", Kind: "key"}, {Name: "destination", Kind: "key"}, argMember}}},
	{Name: "sinter", Code: 170, Arity: -2, Flags: LargeReply | Narrows, Keys: allKeys, Across: joinSets(intersect),
		Help: helpJoin("Returns the intersection of sets", "1.0.0")},
	{Name: "sunion", Code: 171, Arity: -2, Flags: LargeReply, Keys: allKeys, Across: joinSets(unite),
		Help: helpJoin("Returns the union of sets", "1.0.0")},
	{Name: "sdiff", Code: 172, Arity: -2, Flags: LargeReply | Narrows, Keys: allKeys, Across: joinSets(subtract),
		Help: helpJoin("Returns the members of the first set that are in none of the others", "1.0.0")},
	{Name: "sinterstore", Code: 173 | Writes, Arity: -3, Flags: Stores | Grows | Narrows, Keys: allKeys,
		Across: storeSets(intersect, "sinterstore"),
		Help:   helpStore("Stores the intersection of sets and returns its size")},
	{Name: "sunionstore", Code: 174 | Writes, Arity: -3, Flags: Stores | Grows, Keys: allKeys,
		Across: storeSets(unite, "sunionstore"),
		Help:   helpStore("Stores the union of sets and returns its size")},
	{Name: "sdiffstore", Code: 175 | Writes, Arity: -3, Flags: Stores | Grows | Narrows, Keys: allKeys,
		Across: storeSets(subtract, "sdiffstore"),
		Help:   helpStore("Stores the difference of sets and returns its size")},
	{Name: "sintercard", Code: 176, Arity: -3, Flags: Narrows, Keys: Keys{Counted: 1},
		Across: countIntersection, Help: Help{
			Summary: "Returns the size of the intersection of sets", Since: "7.0.0", Group: groupSet,
			Complexity: perElement, ACL: aclSet, KeyFlags: keyRead,
			Args: []Argument{
				integer("numkeys"), argKeys,
				{Name: "limit", Kind: "integer", Token: "LIMIT", Flags: []string{"optional"}},
			}}},
}

const groupSet = "set"

var aclSet = []string{"set"}

func helpSet(summary, since string, tips, keys []string, args ...Argument) Help {
	return Help{
		Summary: summary, Since: since, Group: groupSet, Complexity: perElement, ACL: aclSet, Tips: tips,
		KeyFlags: keys, Args: append([]Argument{argKey}, args...),
	}
}

func helpJoin(summary, since string) Help {
	return Help{
		Summary: summary, Since: since, Group: groupSet, Complexity: perElement, ACL: aclSet, Tips: tipsOrder,
		KeyFlags: keyRead, Args: []Argument{argKeys},
	}
}

func helpStore(summary string) Help {
	return Help{Summary: summary, Since: "1.0.0", Group: groupSet, Complexity: perElement, ACL: aclSet,
		KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
		Args: []Argument{{Name: "destination", Kind: "key"}, argKeys}}
}
