package types

// Release is the built-in equivalent of a script that deletes a key if GET returns a token, which is its argument. It
// replies 1 or 0. Clients cannot call it directly.
const Release = 101 | Writes

var releaseCommand = &Command{Name: "release", Code: Release, Class: OnlyHome, Arity: 3, Flags: Fast, Keys: oneKey,
	Run: release}

func release(c *Call) {
	v, ok := c.text()
	switch {
	case !ok:
	case v == nil || string(v.Payload) != string(c.Args[0]):
		c.int(0)
	default:
		c.Conditional = removeShown(c, v.Payload)
	}
}

// removeShown removes the string that reads return, replies 1, and reports whether the key is gone. It keeps the
// string's siblings: the token of a conditional write with an unknown outcome may be hiding the real holder's.
func removeShown(c *Call, value []byte) (gone bool) {
	if len(c.Row.Versions) > 1 && !c.Row.Large() && c.Row.LiveCount(c.Now) > 1 {
		removeEqual(c, value)
		return false
	}
	c.remove()
	c.event(GenericEvents, "del")
	c.int(1)
	return true
}

// WrongType reports whether an error text is WRONGTYPE.
func WrongType(errText string) bool { return errText == errWrongType }
