package types

import "slices"

// MaxKey is the longest name, in bytes, of a key that a command may create or add to. A longer key that is already
// stored can still be read, emptied, renamed and deleted.
const MaxKey = 64 << 10

// ErrKeyTooLong refuses a call for which Command.KeyTooLong reports true.
const ErrKeyTooLong = "ERR key name is longer than 65536 bytes: use a shorter name"

// KeyTooLong reports whether a call, which begins with the command's name, may create or add to a key whose name is
// longer than MaxKey. The answer depends on the call alone, so a command that takes from one key and adds to another is
// refused before it has taken anything.
func (c *Command) KeyTooLong(call [][]byte) bool {
	if !c.Code.Write() || !slices.ContainsFunc(call, func(arg []byte) bool { return len(arg) > MaxKey }) {
		return false
	}
	for i, key := range c.Keys.Of(call) {
		if len(key) > MaxKey && c.addsTo(i) {
			return true
		}
	}
	return false
}

// addsTo reports whether the command may create or add to the i-th of its keys.
func (c *Command) addsTo(i int) bool {
	flags := c.Help.KeyFlags
	switch other := c.Help.OtherKeyFlags; {
	case other == nil && c.Flags&Grows == 0:
		return false
	case other != nil && i > 0:
		flags = other
	}
	return slices.Contains(flags, "insert") || slices.Contains(flags, "update")
}

// MaxReply is the largest reply, in bytes, of a command whose arguments can ask for more than its keys hold: by a
// count, or by naming the same data many times. Such a command measures its reply before it builds it.
const MaxReply = 256 << 20

// ErrReplyTooLarge refuses a reply beyond MaxReply.
const ErrReplyTooLarge = "ERR the reply is larger than 256 MiB: ask for fewer elements"

// BulkList is the reply that lists these strings, with null for each nil, or ErrReplyTooLarge.
func BulkList(values [][]byte) Reply {
	size := bulkListSize(values)
	if size > MaxReply {
		return failure(ErrReplyTooLarge)
	}
	b := appendArray(make([]byte, 0, maxArrayHeader+size), len(values))
	for _, value := range values {
		if value == nil {
			b = appendNull(b)
		} else {
			b = appendBulk(b, value)
		}
	}
	return Reply{Form: Tree, Value: b}
}

func bulkListSize(values [][]byte) (size int) {
	for _, value := range values {
		size += bulkSize(len(value))
	}
	return size
}

// bulkSize is how many bytes appendBulk appends for a string of n bytes.
func bulkSize(n int) int {
	size := len("$0\r\n\r\n") + n
	for ; n >= 10; n /= 10 {
		size++
	}
	return size
}

// maxArrayHeader is the longest first line of an array.
const maxArrayHeader = len("*9223372036854775807\r\n")

// entriesSize is how many bytes appendEntry appends for these stream entries, at most.
func entriesSize(list ...entry) (size int) {
	for _, x := range list {
		size += 2*maxArrayHeader + bulkSize(len("18446744073709551615-18446744073709551615"))
		for field := range x.each {
			size += bulkSize(len(field))
		}
	}
	return size
}
