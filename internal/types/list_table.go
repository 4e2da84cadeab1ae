package types

import "shoal/internal/causal"

var listCommands = []*Command{
	{Name: "lpush", Code: 240 | Writes, Arity: -3, Flags: Fast | Grows | Combines, Keys: oneKey,
		Run: listPush(left, false),
		Help: Help{
			Summary: "Prepends elements to a list", Since: "1.0.0", Group: groupList,
			Complexity: perElement,
			ACL:        aclList, KeyFlags: keyInsert, Args: []Argument{argKey, argItems}}},
	{Name: "rpush", Code: 241 | Writes, Arity: -3, Flags: Fast | Grows | Combines, Keys: oneKey,
		Run: listPush(right, false),
		Help: Help{
			Summary: "Appends elements to a list", Since: "1.0.0", Group: groupList, Complexity: perElement,
			ACL: aclList, KeyFlags: keyInsert, Args: []Argument{argKey, argItems}}},
	{Name: "lpushx", Code: 242 | Writes, Arity: -3, Flags: Fast | Grows, Keys: oneKey, Run: listPush(left, true),
		Help: Help{
			Summary: "Prepends elements to a list if it exists", Since: "2.2.0", Group: groupList,
			Complexity: perElement,
			ACL:        aclList, KeyFlags: keyInsert, Args: []Argument{argKey, argItems}}},
	{Name: "rpushx", Code: 243 | Writes, Arity: -3, Flags: Fast | Grows, Keys: oneKey, Run: listPush(right, true),
		Help: Help{
			Summary: "Appends elements to a list if it exists", Since: "2.2.0", Group: groupList,
			Complexity: perElement,
			ACL:        aclList, KeyFlags: keyInsert, Args: []Argument{argKey, argItems}}},
	{Name: "lpop", Code: 244 | Writes, Class: PrefersHome, Arity: -2, Flags: Fast | LargeReply | Combines, Keys: oneKey,
		Run: listPop(left),
		Help: Help{
			Summary: "Removes and returns the first elements of a list", Since: "1.0.0", Group: groupList,
			Complexity: perElement,
			ACL:        aclList, KeyFlags: keyPop, Args: []Argument{argKey, optional(integer("count"))}}},
	{Name: "rpop", Code: 245 | Writes, Class: PrefersHome, Arity: -2, Flags: Fast | LargeReply | Combines, Keys: oneKey,
		Run: listPop(right),
		Help: Help{
			Summary: "Removes and returns the last elements of a list", Since: "1.0.0", Group: groupList,
			Complexity: perElement,
			ACL:        aclList, KeyFlags: keyPop, Args: []Argument{argKey, optional(integer("count"))}}},
	{Name: "llen", Code: 246, Arity: 2, Flags: Fast, Keys: oneKey, Run: listLen, Help: Help{
		Summary: "Returns the length of a list", Since: "1.0.0", Group: groupList, Complexity: perElement,
		ACL: aclList, KeyFlags: keyLook, Args: []Argument{argKey}}},
	{Name: "lindex", Code: 247, Arity: 3, Flags: LargeReply, Keys: oneKey, Run: listIndex, Help: Help{
		Summary: "Returns the element at an index of a list", Since: "1.0.0", Group: groupList, Complexity: perElement,
		ACL: aclList, KeyFlags: keyRead, Args: []Argument{argKey, integer("index")}}},
	{Name: "lrange", Code: 248, Arity: 4, Flags: LargeReply, Keys: oneKey, Run: listRange, Help: Help{
		Summary: "Returns the elements of a list in an index range", Since: "1.0.0", Group: groupList,
		Complexity: perElement,
		ACL:        aclList, KeyFlags: keyRead, Args: []Argument{argKey, integer("start"), integer("stop")}}},
	{Name: "lpos", Code: 249, Arity: -3, Keys: oneKey, Run: listPos, Help: Help{
		Summary: "Returns the indexes of an element in a list", Since: "6.0.6", Group: groupList,
		Complexity: perElement,
		ACL:        aclList, KeyFlags: keyRead, Args: []Argument{argKey, argElement,
			{Name: "rank", Kind: "integer", Token: "RANK", Flags: []string{"optional"}},
			{Name: "num-matches", Kind: "integer", Token: "COUNT", Flags: []string{"optional"}},
			{Name: "len", Kind: "integer", Token: "MAXLEN", Flags: []string{"optional"}}}}},
	{Name: "lset", Code: 250 | Writes, Arity: 4, Flags: Grows, Keys: oneKey, Run: listSet, Help: Help{
		Summary: "Sets the element at an index of a list", Since: "1.0.0", Group: groupList, Complexity: perElement,
		ACL: aclList, KeyFlags: keyUpdate, Args: []Argument{argKey, integer("index"), argElement}}},
	{Name: "linsert", Code: 251 | Writes, Arity: 5, Flags: Grows, Keys: oneKey, Run: listInsert, Help: Help{
		Summary: "Inserts an element before or after another one in a list", Since: "2.2.0", Group: groupList,
		Complexity: perElement,
		ACL:        aclList, KeyFlags: keyInsert, Args: []Argument{argKey,
			{Name: "where", Kind: "oneof", Args: []Argument{Token("before", "BEFORE"), Token("after", "AFTER")}},
			{Name: "pivot", Kind: "string"}, argElement}}},
	{Name: "lrem", Code: 252 | Writes, Arity: 4, Keys: oneKey, Run: listRemove, Help: Help{
		Summary: "Removes the elements of a list that equal a value", Since: "1.0.0", Group: groupList,
		Complexity: perElement,
		ACL:        aclList, KeyFlags: keyTake, Args: []Argument{argKey, integer("count"), argElement}}},
	{Name: "ltrim", Code: 253 | Writes, Arity: 4, Keys: oneKey, Run: listTrim, Help: Help{
		Summary: "Trims a list to an index range", Since: "1.0.0", Group: groupList,
		Complexity: perElement,
		ACL:        aclList, KeyFlags: keyTake, Args: []Argument{argKey, integer("start"), integer("stop")}}},
	{Name: "lmove", Code: 254 | Writes, Class: PrefersHome, Arity: 5, Flags: Grows, Keys: twoKeys, Across: listMove,
		Help: Help{
			Summary: "Pops an element from one list, pushes it to another and returns it", Since: "6.2.0",
			Group: groupList, Complexity: perElement,
			ACL: aclList, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
			Args: []Argument{argSource, argDestination, argFrom, argTo}}},
	{Name: "rpoplpush", Code: 255 | Writes, Class: PrefersHome, Arity: 3, Flags: Grows, Keys: twoKeys,
		Across: listRotate, Help: Help{
			Summary: "Moves the last element of a list to the front of another and returns it", Since: "1.2.0",
			Group: groupList, Complexity: perElement,
			ACL: aclList, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
			Args: []Argument{argSource, argDestination}}},
	{Name: "lmpop", Code: 256 | Writes, Class: PrefersHome, Arity: -4, Flags: LargeReply, Keys: Keys{Counted: 1},
		Across: listTake,
		Help: Help{
			Summary: "Pops elements from the first non-empty list", Since: "7.0.0",
			Group: groupList, Complexity: perElement,
			ACL: aclList, KeyFlags: keyPop, Args: []Argument{argNumKeys, argKeys, argEnd, argCount}}},
	{Name: "blpop", Code: 257 | Writes, Class: PrefersHome, Arity: -3, Keys: keysThenTimeout,
		Across: listBlockPop(left),
		Wait:   waitsForKeys(causal.KindList), Help: Help{
			Summary: "Pops the first element of the first non-empty list; blocks if all are empty",
			Since:   "2.0.0", Group: groupList, Complexity: perElement,
			ACL: aclBlockingList, KeyFlags: keyPop, Args: []Argument{argKeys, argTimeout}}},
	{Name: "brpop", Code: 258 | Writes, Class: PrefersHome, Arity: -3, Keys: keysThenTimeout,
		Across: listBlockPop(right),
		Wait:   waitsForKeys(causal.KindList), Help: Help{
			Summary: "Pops the last element of the first non-empty list; blocks if all are empty",
			Since:   "2.0.0", Group: groupList, Complexity: perElement,
			ACL: aclBlockingList, KeyFlags: keyPop, Args: []Argument{argKeys, argTimeout}}},
	{Name: "blmpop", Code: 259 | Writes, Class: PrefersHome, Arity: -5, Flags: LargeReply, Keys: Keys{Counted: 2},
		Across: listBlockTake,
		Wait:   waitsForCounted(causal.KindList), Help: Help{
			Summary: "Pops elements from the first non-empty list; blocks if all are empty",
			Since:   "7.0.0", Group: groupList, Complexity: perElement,
			ACL: aclBlockingList, KeyFlags: keyPop,
			Args: []Argument{argTimeout, argNumKeys, argKeys, argEnd, argCount}}},
	{Name: "blmove", Code: 260 | Writes, Class: PrefersHome, Arity: 6, Flags: Grows, Keys: twoKeys,
		Across: listBlockMove,
		Wait:   waitsForSource, Help: Help{
			Summary: "Pops an element from one list and pushes it to another; blocks if the source is empty",
			Since:   "6.2.0", Group: groupList, Complexity: perElement,
			ACL: aclBlockingList, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
			Args: []Argument{argSource, argDestination, argFrom, argTo, argTimeout}}},
	{Name: "brpoplpush", Code: 261 | Writes, Class: PrefersHome, Arity: 4, Flags: Grows, Keys: twoKeys,
		Across: listBlockMove,
		Wait:   waitsForSource, Help: Help{
			Summary: "Moves the last element of a list to the front of another; blocks if the source is empty",
			Since:   "2.2.0", Group: groupList, Complexity: perElement,
			ACL: aclBlockingList, KeyFlags: keyPop, OtherKeyFlags: keyInsert,
			Args: []Argument{argSource, argDestination, argTimeout}}},
}

const groupList = "list"

var keysThenTimeout = Keys{First: 1, Last: -2, Step: 1}

var (
	aclList         = []string{"list"}
	aclBlockingList = []string{"list", "blocking"}

	argElement     = Argument{Name: "element", Kind: "string"}
	argSource      = Argument{Name: "source", Kind: "key"}
	argDestination = Argument{Name: "destination", Kind: "key"}
	argFrom        = argWhere("wherefrom")
	argTo          = argWhere("whereto")
	argEnd         = argWhere("where")
	argNumKeys     = integer("numkeys")
	argTimeout     = Argument{Name: "timeout", Kind: "double"}
	argItems       = Argument{Name: "element", Kind: "string", Flags: []string{"multiple"}}
)

func argWhere(name string) Argument {
	return Argument{Name: name, Kind: "oneof", Args: []Argument{Token("left", "LEFT"), Token("right", "RIGHT")}}
}
