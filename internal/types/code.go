package types

// Code names an operation among peers. The upper bit says that it may write: so a node can also route, hand over or
// refuse a command that it does not know.
type Code uint16

// Writes is the bit of operations that may write.
const Writes Code = 1 << 15

// FirstCommand is the first number of a command. Those below it are for operations on something else than a key.
const FirstCommand Code = 16

// Write reports whether the operation may change data.
func (c Code) Write() bool { return c&Writes != 0 }

// Keyed reports whether the operation is about one key.
func (c Code) Keyed() bool { return c&^Writes >= FirstCommand }
