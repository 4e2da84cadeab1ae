package types

var (
	aclBlockingStream = []string{"stream", "blocking"}

	streamKeys = Keys{Streams: true}

	argGroup      = text("groupname")
	argConsumer   = text("consumername")
	argMinIdle    = text("min-idle-time")
	argLastID     = Argument{Name: "id_or_dollar", Kind: "oneof", Args: []Argument{argID, Token("new_id", "$")}}
	argEntriesRed = Argument{Name: "entries_read", Kind: "integer", Token: "ENTRIESREAD", Flags: []string{"optional"}}
	argIDs        = Argument{Name: "id", Kind: "string", Flags: []string{"multiple"}}
	argJustID     = optional(Token("justid", "JUSTID"))
	argBlock      = Argument{Name: "milliseconds", Kind: "integer", Token: "BLOCK", Flags: []string{"optional"}}
	argStreams    = Argument{Name: "streams", Kind: "block", Token: "STREAMS", Args: []Argument{argKeys, argIDs}}
)

var streamGroupCommands = []*Command{
	{Name: "xread", Code: 370, Arity: -4, Flags: LargeReply, Keys: streamKeys, Across: streamRead(false),
		Wait: waitsForStreams(false), Help: Help{
			Summary: "Returns stream entries after the given IDs; can block until there are some", Since: "5.0.0",
			Group: groupStream, Complexity: perElement,
			ACL: aclBlockingStream, KeyFlags: keyRead, Args: []Argument{argCount, argBlock, argStreams}}},
	{Name: "xreadgroup", Code: 371 | Writes, Class: PrefersHome, Arity: -7, Flags: LargeReply, Keys: streamKeys,
		Across: streamRead(true),
		Wait:   waitsForStreams(true), Help: Help{
			Summary: "Returns new entries for a consumer group, or a consumer's pending ones; can block",
			Since:   "5.0.0", Group: groupStream, Complexity: perElement,
			ACL: aclBlockingStream, KeyFlags: keyRead, Args: []Argument{
				{Name: "group_consumer", Kind: "block", Token: "GROUP", Args: []Argument{
					text("group"), text("consumer"),
				}},
				argCount, argBlock, optional(Token("noack", "NOACK")), argStreams}}},
	{Name: "xgroup|create", Code: 372 | Writes, Arity: -5, Flags: Grows, Keys: secondKey, Run: groupCreate, Help: Help{
		Summary: "Creates a consumer group", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyInsert,
		Args: []Argument{argKey, argGroup, argLastID, optional(Token("mkstream", "MKSTREAM")), argEntriesRed}}},
	{Name: "xgroup|setid", Code: 373 | Writes, Arity: -5, Keys: secondKey, Run: groupSetID, Help: Help{
		Summary: "Sets the last delivered ID of a consumer group", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyUpdate, Args: []Argument{argKey, argGroup, argLastID, argEntriesRed}}},
	{Name: "xgroup|destroy", Code: 374 | Writes, Arity: 4, Keys: secondKey, Run: groupDestroy, Help: Help{
		Summary: "Removes a consumer group", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyRemove, Args: []Argument{argKey, argGroup}}},
	{Name: "xgroup|createconsumer", Code: 375 | Writes, Arity: 5, Flags: Grows, Keys: secondKey, Run: groupAddConsumer,
		Help: Help{
			Summary: "Creates a consumer in a group", Since: "6.2.0", Group: groupStream, Complexity: perElement,
			ACL: aclStream, KeyFlags: keyInsert, Args: []Argument{argKey, argGroup, argConsumer}}},
	{Name: "xgroup|delconsumer", Code: 376 | Writes, Arity: 5, Keys: secondKey, Run: groupDropConsumer, Help: Help{
		Summary: "Removes a consumer and its pending entries", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRemove, Args: []Argument{argKey, argGroup, argConsumer}}},
	{Name: "xack", Code: 377 | Writes, Arity: -4, Flags: Fast, Keys: oneKey, Run: streamAck, Help: Help{
		Summary: "Acknowledges entries and returns how many were pending", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyUpdate, Args: []Argument{argKey, text("group"), argIDs}}},
	{Name: "xpending", Code: 378, Arity: -3, Flags: LargeReply, Keys: oneKey, Run: streamPending, Help: Help{
		Summary: "Returns the entries that were delivered but not acknowledged", Since: "5.0.0",
		Group: groupStream, Complexity: perElement,
		ACL: aclStream, Tips: tipsVaries, KeyFlags: keyRead,
		Args: []Argument{argKey, text("group"),
			{Name: "filters", Kind: "block", Flags: []string{"optional"}, Args: []Argument{
				{Name: "min-idle-time", Kind: "integer", Token: "IDLE", Flags: []string{"optional"}}, text("start"),
				text("end"), integer("count"), optional(text("consumer"))}}}}},
	{Name: "xclaim", Code: 379 | Writes, Class: PrefersHome, Arity: -6, Flags: Fast, Keys: oneKey, Run: streamClaim,
		Help: Help{
			Summary: "Transfers pending entries to another consumer", Since: "5.0.0", Group: groupStream,
			Complexity: perElement,
			ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyUpdate,
			Args: []Argument{argKey, text("group"), text("consumer"), argMinIdle, argIDs,
				{Name: "ms", Kind: "integer", Token: "IDLE", Flags: []string{"optional"}},
				{Name: "unix-time-milliseconds", Kind: "unix-time", Token: "TIME", Flags: []string{"optional"}},
				{Name: "count", Kind: "integer", Token: "RETRYCOUNT", Flags: []string{"optional"}},
				optional(Token("force", "FORCE")), argJustID,
				{Name: "id", Kind: "string", Token: "LASTID", Flags: []string{"optional"}}}}},
	{Name: "xautoclaim", Code: 380 | Writes, Class: PrefersHome, Arity: -6, Flags: Fast, Keys: oneKey,
		Run: streamAutoClaim, Help: Help{
			Summary: "Transfers idle pending entries to another consumer", Since: "6.2.0", Group: groupStream,
			Complexity: perElement,
			ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyUpdate,
			Args: []Argument{argKey, text("group"), text("consumer"), argMinIdle, text("start"), argCount, argJustID}}},
}
