package types

// Commands on sets. SET is among those on strings.
var setCommands = []*Command{
	{Name: "sadd", Code: 160 | Writes, Arity: -3, Flags: Fast | Grows | Combines, Keys: oneKey, Run: setAdd,
		Help: helpSet("Adds members to a set and returns how many are new", "1.0.0", nil, keyInsert, argMembers)},
	{Name: "srem", Code: 161 | Writes, Arity: -3, Flags: Fast | Combines, Keys: oneKey, Run: setRemove,
		Help: helpSet("Removes members of a set and returns how many there were", "1.0.0", nil, keyTake, argMembers)},
	{Name: "smembers", Code: 162, Arity: 2, Flags: Returns, Keys: oneKey, Run: setMembers,
		Help: helpSet("Returns all members of a set", "1.0.0", tipsOrder, keyRead)},
	{Name: "scard", Code: 163, Arity: 2, Flags: Fast, Keys: oneKey, Run: setLen,
		Help: helpSet("Returns the number of a set's members", "1.0.0", nil, keyLook)},
	{Name: "sismember", Code: 164, Arity: 3, Flags: Fast, Keys: oneKey, Run: setHas,
		Help: helpSet("Returns whether a set has a member", "1.0.0", nil, keyLook, argMember)},
	{Name: "smismember", Code: 165, Arity: -3, Flags: Fast, Keys: oneKey, Run: setHasEach,
		Help: helpSet("Returns of each of several members whether a set has it", "6.2.0", nil, keyRead, argMembers)},
	{Name: "spop", Code: 166 | Writes, Arity: -2, Flags: Fast | Chance, Keys: oneKey, Run: setPop,
		Help: helpSet("Removes members of a set at random and returns them",
			"1.0.0", tipsVaries, keyPop, optional(integer("count")))},
	{Name: "srandmember", Code: 167, Arity: -2, Flags: Returns | Chance, Keys: oneKey, Run: setRandom,
		Help: helpSet("Returns members of a set at random", "1.0.0", tipsVaries, keyRead, optional(integer("count")))},
	{Name: "sscan", Code: 168, Arity: -3, Flags: Returns, Keys: oneKey, Run: setScan,
		Help: helpSet("Goes over the members of a set, some at each call",
			"2.8.0", tipsVaries, keyRead, argsScan[1:]...)},

	{Name: "smove", Code: 169 | Writes, Arity: 4, Flags: Fast, Keys: twoKeys, Across: setMove, Help: Help{
		Summary: "Takes a member from one set to another", Since: "1.0.0", Group: groupSet, Complexity: perElement,
		ACL: aclSet, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
		Args: []Argument{{Name: "source", Kind: "key"}, {Name: "destination", Kind: "key"}, argMember}}},
	{Name: "sinter", Code: 170, Arity: -2, Flags: Returns | Narrows, Keys: allKeys, Across: joinSets(intersect),
		Help: helpJoin("Returns the members that all of some sets have", "1.0.0")},
	{Name: "sunion", Code: 171, Arity: -2, Flags: Returns, Keys: allKeys, Across: joinSets(unite),
		Help: helpJoin("Returns the members that any of some sets has", "1.0.0")},
	{Name: "sdiff", Code: 172, Arity: -2, Flags: Returns | Narrows, Keys: allKeys, Across: joinSets(subtract),
		Help: helpJoin("Returns the members of a set that no other one has", "1.0.0")},
	{Name: "sinterstore", Code: 173 | Writes, Arity: -3, Flags: Stores | Grows | Narrows, Keys: allKeys,
		Across: storeSets(intersect, "sinterstore"),
		Help:   helpStore("Makes a set of the members that all of some sets have, and returns their number")},
	{Name: "sunionstore", Code: 174 | Writes, Arity: -3, Flags: Stores | Grows, Keys: allKeys,
		Across: storeSets(unite, "sunionstore"),
		Help:   helpStore("Makes a set of the members that any of some sets has, and returns their number")},
	{Name: "sdiffstore", Code: 175 | Writes, Arity: -3, Flags: Stores | Grows | Narrows, Keys: allKeys,
		Across: storeSets(subtract, "sdiffstore"),
		Help:   helpStore("Makes a set of the members of a set that no other one has, and returns their number")},
	{Name: "sintercard", Code: 176, Arity: -3, Flags: Narrows, Keys: Keys{Counted: 1},
		Across: countIntersection, Help: Help{
			Summary: "Returns how many members all of some sets have", Since: "7.0.0", Group: groupSet,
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
