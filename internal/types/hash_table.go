package types

var hashCommands = []*Command{
	{Name: "hset", Code: 128 | Writes, Arity: -4, Flags: Fast | Grows | Combines, Keys: oneKey, Run: hashSet,
		Help: Help{
			Summary: "Sets fields of a hash and returns how many are new", Since: "2.0.0", Group: groupHash,
			Complexity: perElement,
			ACL:        aclHash, KeyFlags: keyUpdate, Args: []Argument{argKey, argFieldValues}}},
	{Name: "hget", Code: 129, Arity: 3, Flags: Fast | LargeReply, Keys: oneKey, Run: hashGet, Help: Help{
		Summary: "Returns the value of a hash's field", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, KeyFlags: keyRead, Args: []Argument{argKey, argField}}},
	{Name: "hgetall", Code: 130, Arity: 2, Flags: LargeReply, Keys: oneKey, Run: hashGetAll, Help: Help{
		Summary: "Returns all fields and values of a hash", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, Tips: tipsOrder, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "hdel", Code: 131 | Writes, Arity: -3, Flags: Fast | Combines, Keys: oneKey, Run: hashDel, Help: Help{
		Summary: "Removes fields of a hash and returns how many existed", Since: "2.0.0", Group: groupHash,
		Complexity: perElement,
		ACL:        aclHash, KeyFlags: keyTake, Args: []Argument{argKey, argFields}}},
	{Name: "hlen", Code: 132, Arity: 2, Flags: Fast, Keys: oneKey, Run: hashLen, Help: Help{
		Summary: "Returns the number of a hash's fields", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, KeyFlags: keyLook, Args: []Argument{argKey}}},
	{Name: "hmget", Code: 133, Arity: -3, Flags: Fast | LargeReply, Keys: oneKey, Run: hashGetSome, Help: Help{
		Summary: "Returns the values of some of a hash's fields", Since: "2.0.0", Group: groupHash,
		Complexity: perElement,
		ACL:        aclHash, KeyFlags: keyRead, Args: []Argument{argKey, argFields}}},
	{Name: "hmset", Code: 134 | Writes, Arity: -4, Flags: Fast | Grows, Keys: oneKey, Run: hashSetAll, Help: Help{
		Summary: "Sets fields of a hash", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, KeyFlags: keyUpdate, Args: []Argument{argKey, argFieldValues}}},
	{Name: "hsetnx", Code: 135 | Writes, Class: OnlyHome, Arity: 4, Flags: Fast | Grows, Keys: oneKey, Run: hashSetNew,
		Help: Help{
			Summary: "Sets a field of a hash if it does not exist; only one concurrent client succeeds", Since: "2.0.0",
			Group: groupHash, Complexity: perElement,
			ACL: aclHash, KeyFlags: keyInsert, Args: []Argument{argKey, argField, argValue}}},
	{Name: "hexists", Code: 136, Arity: 3, Flags: Fast, Keys: oneKey, Run: hashExists, Help: Help{
		Summary: "Returns whether a hash has a field", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, KeyFlags: keyLook, Args: []Argument{argKey, argField}}},
	{Name: "hstrlen", Code: 137, Arity: 3, Flags: Fast, Keys: oneKey, Run: hashLength, Help: Help{
		Summary: "Returns the length of the value of a hash's field in bytes", Since: "3.2.0", Group: groupHash,
		Complexity: perElement,
		ACL:        aclHash, KeyFlags: keyLook, Args: []Argument{argKey, argField}}},
	{Name: "hkeys", Code: 138, Arity: 2, Flags: LargeReply, Keys: oneKey, Run: hashFields, Help: Help{
		Summary: "Returns all fields of a hash", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, Tips: tipsOrder, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "hvals", Code: 139, Arity: 2, Flags: LargeReply, Keys: oneKey, Run: hashValues, Help: Help{
		Summary: "Returns all values of a hash", Since: "2.0.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, Tips: tipsOrder, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "hincrby", Code: 140 | Writes, Arity: 4, Flags: Fast | Grows | Combines, Keys: oneKey, Run: hashIncrement,
		Help: Help{
			Summary: "Increments the integer in a field; a missing field counts as zero", Since: "2.0.0",
			Group:      groupHash,
			Complexity: perElement,
			ACL:        aclHash, KeyFlags: keyExchange, Args: []Argument{argKey, argField, integer("increment")}}},
	{Name: "hincrbyfloat", Code: 141 | Writes, Arity: 4, Flags: Fast | Grows, Keys: oneKey, Run: hashIncrementFloat,
		Help: Help{
			Summary: "Increments the floating-point number in a field; a missing field counts as zero", Since: "2.6.0",
			Group: groupHash, Complexity: perElement,
			ACL: aclHash, KeyFlags: keyExchange,
			Args: []Argument{argKey, argField, {Name: "increment", Kind: "double"}}}},
	{Name: "hrandfield", Code: 142, Arity: -2, Flags: LargeReply | Random, Keys: oneKey, Run: hashRandom, Help: Help{
		Summary: "Returns random fields of a hash", Since: "6.2.0", Group: groupHash, Complexity: perElement,
		ACL: aclHash, Tips: tipsVaries, KeyFlags: keyRead, Args: []Argument{argKey,
			{Name: "options", Kind: "block", Flags: []string{"optional"}, Args: []Argument{
				integer("count"), optional(Token("withvalues", "WITHVALUES")),
			}}}}},
	{Name: "hscan", Code: 143, Arity: -3, Flags: LargeReply, Keys: oneKey, Run: hashScan, Help: Help{
		Summary: "Iterates over the fields and values of a hash", Since: "2.8.0", Group: groupHash,
		Complexity: perElement,
		ACL:        aclHash, Tips: tipsVaries, KeyFlags: keyRead, Args: argsHashScan}},
}

const (
	groupHash  = "hash"
	perElement = "O(N) where N is the number of elements"
)

var (
	aclHash   = []string{"hash"}
	tipsOrder = []string{"nondeterministic_output_order"}

	argField       = Argument{Name: "field", Kind: "string"}
	argFields      = Argument{Name: "field", Kind: "string", Flags: []string{"multiple"}}
	argFieldValues = Argument{
		Name: "data", Kind: "block", Flags: []string{"multiple"}, Args: []Argument{argField, argValue},
	}
)
