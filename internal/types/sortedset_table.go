package types

import "slices"

var sortedSetCommands = []*Command{
	{Name: "zadd", Code: 192 | Writes, Arity: -4, Flags: Fast | Grows | Combines, Keys: oneKey, Run: sortedSetAdd,
		Help: Help{
			Summary: "Adds members with their scores to a sorted set, or changes their scores", Since: "1.2.0",
			Group: groupSortedSet, Complexity: perElement,
			ACL: aclSortedSet, KeyFlags: keyUpdate,
			Args: []Argument{argKey, Choice("condition", Token("nx", "NX"), Token("xx", "XX")),
				Choice("comparison", Token("gt", "GT"), Token("lt", "LT")), optional(Token("change", "CH")),
				optional(Token("increment", "INCR")),
				{Name: "score_member", Kind: "block", Flags: []string{"multiple"},
					Args: []Argument{double("score"), argMember}}}}},
	{Name: "zincrby", Code: 193 | Writes, Arity: 4, Flags: Fast | Grows | Combines, Keys: oneKey,
		Run: sortedSetIncrement,
		Help: Help{
			Summary: "Increments the score of a sorted set's member; a missing member counts as zero", Since: "1.2.0",
			Group: groupSortedSet, Complexity: perElement,
			ACL: aclSortedSet, KeyFlags: keyExchange, Args: []Argument{argKey, integer("increment"), argMember}}},
	{Name: "zscore", Code: 194, Arity: 3, Flags: Fast, Keys: oneKey, Run: sortedSetScore, Help: Help{
		Summary: "Returns the score of a sorted set's member", Since: "1.2.0", Group: groupSortedSet,
		Complexity: perElement,
		ACL:        aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, argMember}}},
	{Name: "zmscore", Code: 195, Arity: -3, Flags: Fast | LargeReply, Keys: oneKey, Run: sortedSetScores, Help: Help{
		Summary: "Returns the scores of several members of a sorted set", Since: "6.2.0", Group: groupSortedSet,
		Complexity: perElement,
		ACL:        aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, argMembers}}},
	{Name: "zcard", Code: 196, Arity: 2, Flags: Fast, Keys: oneKey, Run: sortedSetLen, Help: Help{
		Summary: "Returns the number of a sorted set's members", Since: "1.2.0", Group: groupSortedSet,
		Complexity: perElement,
		ACL:        aclSortedSet, KeyFlags: keyLook, Args: []Argument{argKey}}},
	{Name: "zcount", Code: 197, Arity: 4, Flags: Fast, Keys: oneKey, Run: sortedSetCount(byScore), Help: Help{
		Summary: "Counts the members of a sorted set whose scores are in a range", Since: "2.0.0",
		Group: groupSortedSet, Complexity: perElement,
		ACL: aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, double("min"), double("max")}}},
	{Name: "zrank", Code: 198, Arity: -3, Flags: Fast, Keys: oneKey, Run: sortedSetRank(false),
		Variant: withOptions(rankVariants[0]), Help: Help{
			Summary: "Returns the rank of a sorted set's member, from the lowest score", Since: "2.0.0",
			Group:      groupSortedSet,
			Complexity: perElement,
			ACL:        aclSortedSet, KeyFlags: keyRead, Args: argsRank}},
	{Name: "zrevrank", Code: 199, Arity: -3, Flags: Fast, Keys: oneKey, Run: sortedSetRank(true),
		Variant: withOptions(rankVariants[1]), Help: Help{
			Summary: "Returns the rank of a sorted set's member, from the highest score", Since: "2.0.0",
			Group:      groupSortedSet,
			Complexity: perElement,
			ACL:        aclSortedSet, KeyFlags: keyRead, Args: argsRank}},
	{Name: "zrange", Code: 200, Arity: -4, Flags: LargeReply, Keys: oneKey, Run: sortedSetRange(anyRange), Help: Help{
		Summary: "Returns members of a sorted set by rank, score or lexicographic range", Since: "1.2.0",
		Group:      groupSortedSet,
		Complexity: perRange,
		ACL:        aclSortedSet, KeyFlags: keyRead, Args: []Argument{
			argKey, text("start"), text("stop"), argSortBy, optional(Token("rev", "REV")), argLimit, argWithScores,
		}}},
	{Name: "zrevrange", Code: 201, Arity: -4, Flags: LargeReply, Keys: oneKey,
		Run: sortedSetRange(selection{by: byRank, down: true}), Help: Help{
			Summary: "Returns members of a sorted set by rank, in descending order", Since: "1.2.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead,
			Args: []Argument{argKey, integer("start"), integer("stop"), argWithScores}}},
	{Name: "zrangebyscore", Code: 202, Arity: -4, Flags: LargeReply, Keys: oneKey,
		Run: sortedSetRange(selection{by: byScore}), Help: Help{
			Summary: "Returns members of a sorted set whose scores are in a range", Since: "1.0.5",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead,
			Args: []Argument{argKey, double("min"), double("max"), argWithScores, argLimit}}},
	{Name: "zrevrangebyscore", Code: 203, Arity: -4, Flags: LargeReply, Keys: oneKey,
		Run: sortedSetRange(selection{by: byScore, down: true}), Help: Help{
			Summary: "Returns members of a sorted set whose scores are in a range, in descending order", Since: "2.2.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyRead,
			Args: []Argument{argKey, double("max"), double("min"), argWithScores, argLimit}}},
	{Name: "zrangebylex", Code: 204, Arity: -4, Flags: LargeReply, Keys: oneKey,
		Run: sortedSetRange(selection{by: byName}), Help: Help{
			Summary: "Returns members of a sorted set in a lexicographic range", Since: "2.8.9",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, text("min"), text("max"), argLimit}}},
	{Name: "zrevrangebylex", Code: 205, Arity: -4, Flags: LargeReply, Keys: oneKey,
		Run: sortedSetRange(selection{by: byName, down: true}), Help: Help{
			Summary: "Returns members of a sorted set in a lexicographic range, in descending order", Since: "2.8.9",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, text("max"), text("min"), argLimit}}},
	{Name: "zrem", Code: 206 | Writes, Arity: -3, Flags: Fast | Combines, Keys: oneKey, Run: sortedSetRemove,
		Help: Help{
			Summary: "Removes members of a sorted set and returns how many existed", Since: "1.2.0",
			Group: groupSortedSet, Complexity: perElement,
			ACL: aclSortedSet, KeyFlags: keyTake, Args: []Argument{argKey, argMembers}}},
	{Name: "zremrangebyrank", Code: 207 | Writes, Arity: 4, Keys: oneKey,
		Run: sortedSetRemoveRange(byRank, "zremrangebyrank"), Help: Help{
			Summary: "Removes members of a sorted set by rank and returns their number", Since: "2.0.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyTake, Args: []Argument{argKey, integer("start"), integer("stop")}}},
	{Name: "zremrangebyscore", Code: 208 | Writes, Arity: 4, Keys: oneKey,
		Run: sortedSetRemoveRange(byScore, "zremrangebyscore"), Help: Help{
			Summary: "Removes members of a sorted set whose scores are in a range and returns their number",
			Since:   "1.2.0", Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyTake, Args: []Argument{argKey, double("min"), double("max")}}},
	{Name: "zremrangebylex", Code: 209 | Writes, Arity: 4, Keys: oneKey,
		Run: sortedSetRemoveRange(byName, "zremrangebylex"), Help: Help{
			Summary: "Removes members of a sorted set in a lexicographic range and returns their number",
			Since:   "2.8.9", Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyTake, Args: []Argument{argKey, text("min"), text("max")}}},
	{Name: "zpopmin", Code: 210 | Writes, Class: PrefersHome, Arity: -2, Flags: Fast, Keys: oneKey,
		Run: sortedSetPop(false), Help: Help{
			Summary: "Removes and returns the lowest-scoring members of a sorted set", Since: "5.0.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyPop, Args: []Argument{argKey, optional(integer("count"))}}},
	{Name: "zpopmax", Code: 211 | Writes, Class: PrefersHome, Arity: -2, Flags: Fast, Keys: oneKey,
		Run: sortedSetPop(true), Help: Help{
			Summary: "Removes and returns the highest-scoring members of a sorted set", Since: "5.0.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyPop, Args: []Argument{argKey, optional(integer("count"))}}},
	{Name: "zlexcount", Code: 212, Arity: 4, Flags: Fast, Keys: oneKey, Run: sortedSetCount(byName), Help: Help{
		Summary: "Counts the members of a sorted set in a lexicographic range", Since: "2.8.9", Group: groupSortedSet,
		Complexity: perElement,
		ACL:        aclSortedSet, KeyFlags: keyRead, Args: []Argument{argKey, text("min"), text("max")}}},
	{Name: "zrandmember", Code: 213, Arity: -2, Flags: LargeReply | Random, Keys: oneKey, Run: sortedSetRandom,
		Help: Help{
			Summary: "Returns random members of a sorted set", Since: "6.2.0", Group: groupSortedSet,
			Complexity: perElement,
			ACL:        aclSortedSet, Tips: tipsVaries, KeyFlags: keyRead, Args: []Argument{argKey,
				{Name: "options", Kind: "block", Flags: []string{"optional"}, Args: []Argument{
					integer("count"), argWithScores,
				}}}}},
	{Name: "zscan", Code: 214, Arity: -3, Flags: LargeReply, Keys: oneKey, Run: sortedSetScan, Help: Help{
		Summary: "Iterates over the members of a sorted set", Since: "2.8.0", Group: groupSortedSet,
		Complexity: perElement,
		ACL:        aclSortedSet, Tips: tipsVaries, KeyFlags: keyRead, Args: argsSortedSetScan}},
	{Name: "zrangestore", Code: 215 | Writes, Arity: -5, Flags: Stores | Grows | Narrows, Keys: twoKeys,
		Across: sortedSetRangeStore, Help: Help{
			Summary: "Stores members of a sorted set in another key", Since: "6.2.0", Group: groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: []Argument{{Name: "dst", Kind: "key"}, {Name: "src", Kind: "key"}, text("min"), text("max"),
				argSortBy, optional(Token("rev", "REV")), argLimit}}},
	{Name: "zunion", Code: 216, Arity: -3, Flags: LargeReply, Keys: countedKeys,
		Across: sortedSetJoin(joinOptions{does: joinUnion}), Help: Help{
			Summary: "Returns the union of sorted sets", Since: "6.2.0", Group: groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead,
			Args: slices.Concat(argsCounted, argsWeights, []Argument{argWithScores})}},
	{Name: "zinter", Code: 217, Arity: -3, Flags: LargeReply | Narrows, Keys: countedKeys,
		Across: sortedSetJoin(joinOptions{does: joinInter}), Help: Help{
			Summary: "Returns the intersection of sorted sets", Since: "6.2.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead,
			Args: slices.Concat(argsCounted, argsWeights, []Argument{argWithScores})}},
	{Name: "zdiff", Code: 218, Arity: -3, Flags: LargeReply | Narrows, Keys: countedKeys,
		Across: sortedSetJoin(joinOptions{does: joinDiff}), Help: Help{
			Summary: "Returns the members of the first sorted set that are in none of the others", Since: "6.2.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead, Args: append(argsCounted[:2:2], argWithScores)}},
	{Name: "zintercard", Code: 219, Arity: -3, Flags: Narrows, Keys: countedKeys,
		Across: sortedSetJoin(joinOptions{does: joinInter, counts: true}), Help: Help{
			Summary: "Returns the size of the intersection of sorted sets", Since: "7.0.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyRead,
			Args: append(argsCounted[:2:2], Argument{
				Name: "limit", Kind: "integer", Token: "LIMIT", Flags: []string{"optional"},
			})}},
	{Name: "zunionstore", Code: 220 | Writes, Arity: -4, Flags: Stores | Grows, Keys: targetAndCounted,
		Across: sortedSetJoin(joinOptions{does: joinUnion, stores: true}), Help: Help{
			Summary: "Stores the union of sorted sets", Since: "2.0.0", Group: groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: slices.Concat(argsTarget, argsCounted, argsWeights)}},
	{Name: "zinterstore", Code: 221 | Writes, Arity: -4, Flags: Stores | Grows | Narrows, Keys: targetAndCounted,
		Across: sortedSetJoin(joinOptions{does: joinInter, stores: true}), Help: Help{
			Summary: "Stores the intersection of sorted sets", Since: "2.0.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: slices.Concat(argsTarget, argsCounted, argsWeights)}},
	{Name: "zdiffstore", Code: 222 | Writes, Arity: -4, Flags: Stores | Grows | Narrows, Keys: targetAndCounted,
		Across: sortedSetJoin(joinOptions{does: joinDiff, stores: true}), Help: Help{
			Summary: "Stores the difference of sorted sets", Since: "6.2.0",
			Group:      groupSortedSet,
			Complexity: perRange,
			ACL:        aclSortedSet, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: slices.Concat(argsTarget, argsCounted)}},
	{Name: "zmpop", Code: 223 | Writes, Class: PrefersHome, Arity: -4, Flags: LargeReply, Keys: countedKeys,
		Across: sortedSetTake,
		Help: Help{
			Summary: "Pops members from the first non-empty sorted set", Since: "7.0.0",
			Group: groupSortedSet, Complexity: perRange,
			ACL: aclSortedSet, KeyFlags: keyPop,
			Args: append(argsCounted[:2:2], Argument{
				Name: "where", Kind: "oneof", Args: []Argument{Token("min", "MIN"), Token("max", "MAX")},
			},
				Argument{Name: "count", Kind: "integer", Token: "COUNT", Flags: []string{"optional"}})}},
}

const (
	groupSortedSet = "sorted-set"
	perRange       = "O(N+M*log(M)) where N is the number of elements and M the number of affected ones"
)

var (
	aclSortedSet = []string{"sortedset"}

	keyTake = []string{"RW", "delete"}
	keyPop  = []string{"RW", "access", "delete"}

	argMember     = text("member")
	argMembers    = Argument{Name: "member", Kind: "string", Flags: []string{"multiple"}}
	argWithScores = optional(Token("withscores", "WITHSCORES"))
	argSortBy     = Choice("sortby", Token("byscore", "BYSCORE"), Token("bylex", "BYLEX"))
	argLimit      = Argument{
		Name: "offset_count", Kind: "block", Token: "LIMIT", Flags: []string{"optional"},
		Args: []Argument{integer("offset"), integer("count")},
	}
)

var (
	countedKeys      = Keys{Counted: 1}
	targetAndCounted = Keys{First: 1, Last: 1, Step: 1, Counted: 2}

	argsTarget  = []Argument{{Name: "destination", Kind: "key"}}
	argsCounted = []Argument{integer("numkeys"), argKeys}
	argsWeights = []Argument{
		{Name: "weight", Kind: "integer", Token: "WEIGHTS", Flags: []string{"optional", "multiple"}},
		{Name: "aggregate", Kind: "oneof", Token: "AGGREGATE", Flags: []string{"optional"},
			Args: []Argument{Token("sum", "SUM"), Token("min", "MIN"), Token("max", "MAX")}},
	}
)

func text(name string) Argument   { return Argument{Name: name, Kind: "string"} }
func double(name string) Argument { return Argument{Name: name, Kind: "double"} }

var argsRank = []Argument{argKey, argMember, optional(Token("withscore", "WITHSCORE"))}

// rankVariants are ZRANK and ZREVRANK with WITHSCORE, which an earlier release would ignore.
var rankVariants = []*Command{
	{Name: "zrank", Code: 424, Arity: -3, Flags: Fast, Keys: oneKey, Run: sortedSetRank(false)},
	{Name: "zrevrank", Code: 425, Arity: -3, Flags: Fast, Keys: oneKey, Run: sortedSetRank(true)},
}

// withOptions returns a Command.Variant that chooses variant for calls with more than the required arguments.
func withOptions(variant *Command) func(call [][]byte) *Command {
	return func(call [][]byte) *Command {
		if len(call) > -variant.Arity {
			return variant
		}
		return nil
	}
}
