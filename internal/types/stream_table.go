package types

const groupStream = "stream"

var (
	aclStream = []string{"stream"}

	argID       = Argument{Name: "id", Kind: "string"}
	argTrimming = Argument{Name: "trim", Kind: "block", Args: []Argument{
		{Name: "strategy", Kind: "oneof", Args: []Argument{Token("maxlen", "MAXLEN"), Token("minid", "MINID")}},
		Choice("operator", Token("equal", "="), Token("approximately", "~")),
		{Name: "threshold", Kind: "string"},
		{Name: "count", Kind: "integer", Token: "LIMIT", Flags: []string{"optional"}},
		argPolicy,
	}}
	argCount = Argument{Name: "count", Kind: "integer", Token: "COUNT", Flags: []string{"optional"}}
)

var streamCommands = []*Command{
	{Name: "xadd", Code: 360 | Writes, Class: PrefersHome, Arity: -5, Flags: Fast | Grows | Combines, Keys: oneKey,
		Run:          streamAdd,
		WithSettings: withNodeEntries, Help: Help{
			Summary: "Appends an entry to a stream and returns its ID", Since: "5.0.0", Group: groupStream,
			Complexity: perElement,
			ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyUpdate,
			Args: []Argument{argKey, optional(Token("nomkstream", "NOMKSTREAM")), optional(argTrimming), argID,
				{Name: "data", Kind: "block", Flags: []string{"multiple"}, Args: []Argument{argField, argValue}}}}},
	{Name: "xlen", Code: 361, Arity: 2, Flags: Fast, Keys: oneKey, Run: streamLen, Help: Help{
		Summary: "Returns the number of a stream's entries", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyLook, Args: []Argument{argKey}}},
	{Name: "xrange", Code: 362, Arity: -4, Flags: LargeReply, Keys: oneKey, Run: streamRange(false), Help: Help{
		Summary: "Returns the entries of a stream between two IDs", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRead,
		Args: []Argument{argKey, {Name: "start", Kind: "string"}, {Name: "end", Kind: "string"}, argCount}}},
	{Name: "xrevrange", Code: 363, Arity: -4, Flags: LargeReply, Keys: oneKey, Run: streamRange(true), Help: Help{
		Summary: "Returns the entries of a stream between two IDs, in reverse order", Since: "5.0.0",
		Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyRead,
		Args: []Argument{argKey, {Name: "end", Kind: "string"}, {Name: "start", Kind: "string"}, argCount}}},
	{Name: "xdel", Code: 364 | Writes, Arity: -3, Flags: Fast, Keys: oneKey, Run: streamDelete, Help: Help{
		Summary: "Removes entries of a stream and returns how many existed", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRemove,
		Args: []Argument{argKey, {Name: "id", Kind: "string", Flags: []string{"multiple"}}}}},
	{Name: "xtrim", Code: 365 | Writes, Arity: -4, Keys: oneKey, Run: streamTrim,
		WithSettings: withNodeEntries, Help: Help{
			Summary: "Removes the oldest entries of a stream and returns how many", Since: "5.0.0", Group: groupStream,
			Complexity: perElement,
			ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyRemove, Args: []Argument{argKey, argTrimming}}},
	{Name: "xsetid", Code: 366 | Writes, Arity: -3, Flags: Fast | Grows, Keys: oneKey, Run: streamSetID, Help: Help{
		Summary: "Sets the last ID of a stream", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyUpdate, Args: []Argument{argKey, {Name: "last-id", Kind: "string"},
			{Name: "entries_added", Kind: "integer", Token: "ENTRIESADDED", Flags: []string{"optional"}},
			{Name: "max_deleted_entry_id", Kind: "string", Token: "MAXDELETEDID", Flags: []string{"optional"}}}}},
	{Name: "xinfo|stream", Code: 367, Arity: -3, Keys: secondKey, Run: streamInfo, Help: Help{
		Summary: "Describes a stream, with FULL also its entries and groups", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRead,
		Args: []Argument{argKey, {Name: "full-block", Kind: "block", Flags: []string{"optional"},
			Args: []Argument{Token("full", "FULL"), argCount}}}}},
	{Name: "xinfo|groups", Code: 368, Arity: 3, Keys: secondKey, Run: streamGroups, Help: Help{
		Summary: "Describes the consumer groups of a stream", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRead, Args: []Argument{argKey}}},
	{Name: "xinfo|consumers", Code: 369, Arity: 4, Keys: secondKey, Run: streamConsumers, Help: Help{
		Summary: "Describes the consumers of a group", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, Tips: tipsVaries, KeyFlags: keyRead, Args: []Argument{argKey, argGroup}}},
}
