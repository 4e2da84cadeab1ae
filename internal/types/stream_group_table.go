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
	{Name: "xread", Code: 370, Arity: -4, Flags: Returns, Keys: streamKeys, Across: streamRead(false),
		Wait: waitsForStreams(false), Help: Help{
			Summary: "Returns the entries of streams that stand behind ids, or waits for some", Since: "5.0.0",
			Group: groupStream, Complexity: perElement,
			ACL: aclBlockingStream, KeyFlags: keyRead, Args: []Argument{argCount, argBlock, argStreams}}},
	{Name: "xreadgroup", Code: 371 | Writes, Arity: -7, Flags: Returns, Keys: streamKeys, Across: streamRead(true),
		Wait: waitsForStreams(true), Help: Help{
			Summary: "Returns entries that a group has not been given, or waits for some; or those that a " +
				"consumer has " +
				"not acknowledged", Since: "5.0.0", Group: groupStream, Complexity: perElement,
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
		Summary: "Sets the id behind which a group goes on", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyUpdate, Args: []Argument{argKey, argGroup, argLastID, argEntriesRed}}},
	{Name: "xgroup|destroy", Code: 374 | Writes, Arity: 4, Keys: secondKey, Run: groupDestroy, Help: Help{
		Summary: "Removes a consumer group", Since: "5.0.0", Group: groupStream, Complexity: perElement,
		ACL: aclStream, KeyFlags: keyRemove, Args: []Argument{argKey, argGroup}}},
	{Name: "xgroup|createconsumer", Code: 375 | Writes, Arity: 5, Flags: Grows, Keys: secondKey, Run: groupAddConsumer,
		Help: Help{
			Summary: "Creates a consumer of a group", Since: "6.2.0", Group: groupStream, Complexity: perElement,
			ACL: aclStream, KeyFlags: keyInsert, Args: []Argument{argKey, argGroup, argConsumer}}},
	{Name: "xgroup|delconsumer", Code: 376 | Writes, Arity: 5, Keys: secondKey, Run: groupDropConsumer, Help: Help{
		Summary: "Removes a consumer, and forgets what it has not acknowledged", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyRemove, Args: []Argument{argKey, argGroup, argConsumer}}},
	{Name: "xack", Code: 377 | Writes, Arity: -4, Flags: Fast, Keys: oneKey, Run: streamAck, Help: Help{
		Summary: "Says that entries are done, and returns how many were not yet", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, KeyFlags: keyUpdate, Args: []Argument{argKey, text("group"), argIDs}}},
	{Name: "xpending", Code: 378, Arity: -3, Flags: Returns, Keys: oneKey, Run: streamPending, Help: Help{
		Summary: "Tells of entries that were given to consumers and not acknowledged", Since: "5.0.0",
		Group: groupStream, Complexity: perElement,
		ACL: aclStream, Tips: tipsVaries, KeyFlags: keyRead,
		Args: []Argument{argKey, text("group"),
			{Name: "filters", Kind: "block", Flags: []string{"optional"}, Args: []Argument{
				{Name: "min-idle-time", Kind: "integer", Token: "IDLE", Flags: []string{"optional"}}, text("start"),
				text("end"), integer("count"), optional(text("consumer"))}}}}},
	{Name: "xclaim", Code: 379 | Writes, Arity: -6, Flags: Fast, Keys: oneKey, Run: streamClaim, Help: Help{
		Summary: "Gives pending entries to another consumer", Since: "5.0.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyUpdate,
		Args: []Argument{argKey, text("group"), text("consumer"), argMinIdle, argIDs,
			{Name: "ms", Kind: "integer", Token: "IDLE", Flags: []string{"optional"}},
			{Name: "unix-time-milliseconds", Kind: "unix-time", Token: "TIME", Flags: []string{"optional"}},
			{Name: "count", Kind: "integer", Token: "RETRYCOUNT", Flags: []string{"optional"}},
			optional(Token("force", "FORCE")), argJustID,
			{Name: "id", Kind: "string", Token: "LASTID", Flags: []string{"optional"}}}}},
	{Name: "xautoclaim", Code: 380 | Writes, Arity: -6, Flags: Fast, Keys: oneKey, Run: streamAutoClaim, Help: Help{
		Summary: "Gives entries that are pending for long to another consumer", Since: "6.2.0", Group: groupStream,
		Complexity: perElement,
		ACL:        aclStream, Tips: tipsVaries, KeyFlags: keyUpdate,
		Args: []Argument{argKey, text("group"), text("consumer"), argMinIdle, text("start"), argCount, argJustID}}},
}
