package types

var hashTTLCommands = []*Command{
	{Name: "hexpire", Code: 400 | Writes, Arity: -6, Flags: flagsHashExpire, Keys: oneKey,
		Run:  hashExpire(seconds, false),
		Help: helpHashExpire("Sets the TTL of hash fields in seconds", argSeconds)},
	{Name: "hpexpire", Code: 401 | Writes, Arity: -6, Flags: flagsHashExpire, Keys: oneKey,
		Run:  hashExpire(millis, false),
		Help: helpHashExpire("Sets the TTL of hash fields in milliseconds", argMillis)},
	{Name: "hexpireat", Code: 402 | Writes, Arity: -6, Flags: flagsHashExpire, Keys: oneKey,
		Run:  hashExpire(seconds, true),
		Help: helpHashExpire("Sets hash fields to expire at a Unix time in seconds", argUnix)},
	{Name: "hpexpireat", Code: 403 | Writes, Arity: -6, Flags: flagsHashExpire, Keys: oneKey,
		Run:  hashExpire(millis, true),
		Help: helpHashExpire("Sets hash fields to expire at a Unix time in milliseconds", argUnixMs)},
	{Name: "httl", Code: 404, Arity: -5, Flags: Fast, Keys: oneKey, Run: hashTTL(seconds, false),
		Help: helpHashTTL("Returns the TTL of hash fields in seconds", tipsVaries)},
	{Name: "hpttl", Code: 405, Arity: -5, Flags: Fast, Keys: oneKey, Run: hashTTL(millis, false),
		Help: helpHashTTL("Returns the TTL of hash fields in milliseconds", tipsVaries)},
	{Name: "hexpiretime", Code: 406, Arity: -5, Flags: Fast, Keys: oneKey, Run: hashTTL(seconds, true),
		Help: helpHashTTL("Returns the Unix time in seconds at which hash fields expire", nil)},
	{Name: "hpexpiretime", Code: 407, Arity: -5, Flags: Fast, Keys: oneKey, Run: hashTTL(millis, true),
		Help: helpHashTTL("Returns the Unix time in milliseconds at which hash fields expire", nil)},
	{Name: "hpersist", Code: 408 | Writes, Arity: -5, Flags: Fast | Retimes, Keys: oneKey,
		Run: withFieldTTLs(hashPersist),
		Help: Help{
			Summary: "Removes the TTL of hash fields", Since: "7.4.0", Group: groupHash, Complexity: perElement,
			ACL: aclHash, KeyFlags: keyUpdate, Args: []Argument{argKey, argFieldList}}},
	{Name: "hgetex", Code: 409 | Writes, Arity: -5, Flags: Fast | Retimes, Keys: oneKey,
		Run: withFieldTTLs(hashGetExpiring),
		Help: Help{
			Summary: "Returns the values of hash fields and changes their TTL", Since: "8.0.0", Group: groupHash,
			Complexity: perElement, ACL: aclHash, KeyFlags: keyExchange,
			Args: []Argument{
				argKey, Choice("expiration", append(timeChoices[:4:4], Token("persist", "PERSIST"))...), argFieldList,
			}}},
	{Name: "hsetex", Code: 410 | Writes, ClassByArgs: classOfSetFields, Arity: -6, Flags: Fast | Grows, Keys: oneKey,
		Run: withFieldTTLs(hashSetExpiring), Help: Help{
			Summary: "Sets fields of a hash with a TTL; with FNX only one concurrent client succeeds", Since: "8.0.0",
			Group: groupHash, Complexity: perElement, ACL: aclHash, KeyFlags: keyUpdate,
			Args: []Argument{
				argKey, Choice("key-condition", Token("nx", "NX"), Token("xx", "XX")),
				Choice("condition", Token("fnx", "FNX"), Token("fxx", "FXX")),
				Choice("expiration", append(timeChoices[:4:4], Token("keepttl", "KEEPTTL"))...),
				{Name: "fields", Kind: "block", Token: "FIELDS", Args: []Argument{argNumFields, argFieldValues}},
			}}},
	{Name: "hgetdel", Code: 411 | Writes, Class: PrefersHome, Arity: -5, Flags: Fast, Keys: oneKey,
		Run: withFieldTTLs(hashGetDel),
		Help: Help{
			Summary: "Returns the values of hash fields and removes them; only one concurrent client gets a value",
			Since:   "8.0.0", Group: groupHash, Complexity: perElement,
			ACL: aclHash, KeyFlags: keyPop, Args: []Argument{argKey, argFieldList}}},
}

const flagsHashExpire = Fast | Grows | Combines | Retimes

var (
	argNumFields = integer("numfields")
	argFieldList = Argument{Name: "fields", Kind: "block", Token: "FIELDS", Args: []Argument{argNumFields, argFields}}
)

func helpHashExpire(summary string, when Argument) Help {
	h := helpExpire(summary, "7.4.0", when)
	h.Group, h.Complexity, h.ACL, h.Args = groupHash, perElement, aclHash, append(h.Args, argFieldList)
	return h
}

func helpHashTTL(summary string, tips []string) Help {
	h := helpTTL(summary, "7.4.0", tips)
	h.Group, h.Complexity, h.ACL, h.Args = groupHash, perElement, aclHash, append(h.Args, argFieldList)
	return h
}
