package types

// Release is what a script does that removes a key if GET answers a token, which is the argument. It answers 1 or 0. No
// client can name it.
const Release = 101 | Writes

var releaseCommand = &Command{Name: "release", Code: Release, Arity: 3, Flags: Fast, Keys: oneKey, Run: release}

// release leaves what stands beside the token: that of a claim which ended in doubt may hide the holder's.
func release(c *Call) {
	v, ok := c.text()
	switch {
	case !ok:
	case v == nil || string(v.Payload) != string(c.Args[0]):
		c.int(0)
	case len(c.Row.Versions) > 1 && !c.Row.Large() && c.Row.LiveCount(c.Now) > 1:
		delIfEqual(c)
	default:
		c.remove()
		c.event(GenericEvents, "del")
		c.Conditional = true
		c.int(1)
	}
}

// WrongType reports whether an error says that a key holds another type than the command is for.
func WrongType(errText string) bool { return errText == errWrongType }
