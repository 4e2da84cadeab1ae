package types

// Code identifies an operation in the peer protocol. The top bit says that it may write, so a node can route, forward
// or refuse a command that it does not know.
type Code uint16

// Writes is the bit of operations that may write.
const Writes Code = 1 << 15

// FirstCommand is the lowest command number. Lower numbers are for operations that do not concern a key.
const FirstCommand Code = 16

// Write reports whether the operation may change data.
func (c Code) Write() bool { return c&Writes != 0 }

// Keyed reports whether the operation is about one key.
func (c Code) Keyed() bool { return c&^Writes >= FirstCommand }
