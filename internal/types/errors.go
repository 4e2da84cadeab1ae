package types

import "strings"

// Error texts of Redis 7.0.15. Clients match some of them literally.
const (
	errSyntax     = "ERR syntax error"
	errNotInteger = "ERR value is not an integer or out of range"
	errOverflow   = "ERR increment or decrement would overflow"
	errDecrement  = "ERR decrement would overflow"
	errNotFloat   = "ERR value is not a valid float"
	errInfinite   = "ERR increment would produce NaN or Infinity"
	errWrongType  = "WRONGTYPE Operation against a key holding the wrong kind of value"
	errOffset     = "ERR offset is out of range"
	errTooLong    = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	errNoSuchKey  = "ERR no such key"
	errSameObject = "ERR source and destination objects are the same"
	errDBIndex    = "ERR DB index is out of range"
	errLFU        = "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching " +
		"between policies at runtime LRU and LFU data will take some time to adjust."
	errNoLFU = "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that " +
		"when switching between policies at runtime LRU and LFU data will take some time to adjust."
	errNXvsXX = "ERR NX and XX, GT or LT options at the same time are not compatible"
	errGTvsLT = "ERR GT and LT options at the same time are not compatible"

	errXXvsNX       = "ERR XX and NX options at the same time are not compatible"
	errGTvsLTvsNX   = "ERR GT, LT, and/or NX options at the same time are not compatible"
	errOneIncrement = "ERR INCR option supports a single increment-element pair"
	errNotScore     = "ERR resulting score is not a number (NaN)"
	errNotRange     = "ERR min or max is not a float"
	errNotLexRange  = "ERR min or max not valid string range item"
	errLimitRank    = "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
	errScoresByName = "ERR syntax error, WITHSCORES not supported in combination with BYLEX"
	errUnit         = "ERR unsupported unit provided. please use M, KM, FT, MI"
	errBitOffset    = "ERR bit offset is not an integer or out of range"
	errBit          = "ERR bit is not an integer or out of range"
	errFieldType    = "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."
	errNotPositive  = "ERR value is out of range, must be positive"
	errNotNegatable = "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"
)

// Error texts specific to shoal.
const (
	errSiblings = "ERR too many siblings: read the key with VGET and write with its newest context"
	errContext  = "ERR the context is corrupt, or belongs to another key or cluster"
	errCounted  = "ERR the key was incremented or given a TTL after the context was read: read it with VGET and " +
		"write with the new context"
	errNotHere     = "ERR the key's coordinator runs a version of shoal that does not know this command"
	errContextNews = "TRYAGAIN the context includes writes that the responding replicas have not received yet"
)

func (c *Call) failExpiry() {
	c.fail("ERR invalid expire time in '" + c.Code.Command().Name + "' command")
}

// failArity replies with the arity error. It is for commands whose arguments come in pairs.
func (c *Call) failArity() {
	c.fail("ERR wrong number of arguments for '" + c.Code.Command().Name + "' command")
}

// maxRepeated is how many bytes of an argument an error message quotes.
const maxRepeated = 128

// quotable returns an argument as an error message quotes it.
func quotable(arg []byte) string {
	return strings.ToValidUTF8(string(arg[:min(len(arg), maxRepeated)]), "?")
}

func (c *Call) failOption(arg []byte) { c.fail("ERR Unsupported option " + quotable(arg)) }
