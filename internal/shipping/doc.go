// Package shipping encodes the blocks in which a coordinator sends other owners the entries of its write-ahead log.
//
// A block is only a cheaper form of messages. Each [Copy] in it stands for a wire.MsgWrite, or for a wire.MsgWritten if
// it has a result, and [Copy.Message] returns that message. A replica that holds exactly the row which the entry
// replaced can append the entry to its own log instead, because merging the message would have the same outcome.
//
// A copy is, in this order:
//
//	form    1 byte: formPlain and formAnswer
//	flags   1 byte: those of its message
//	id      varint: that of its message
//	base    8 bytes, little endian: see Entry.Base
//	entry   a put, as package format defines it
//	result  only with formAnswer: as in a wire.MsgResult
//
// Acknowledgements ([IDs]) and the uses of keys ([Keys]) are listed in the same way.
//
// All of that needs feature level 4. The package holds no state, and decides nothing.
package shipping
