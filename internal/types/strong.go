package types

// A strong database has no siblings. So the commands that look at them, and therefore must run alone, have variants
// there that can be part of a transaction.
const (
	strongDelIfEqual      = 472 | Writes
	strongFence      Code = 473
	strongConflicts  Code = 474
)

var strongVariants = []*Command{
	{Name: "strong-delifeq", Code: strongDelIfEqual, Class: OnlyHome, Arity: 3, Flags: Fast, Keys: oneKey,
		Run: delOnlyIfEqual},
	{Name: "strong-fence", Code: strongFence, Arity: -2, Flags: Fast, Keys: oneKey, Run: fence},
	{Name: "strong-conflicts", Code: strongConflicts, Arity: 3, Flags: Fast, Keys: secondKey, Run: getConflicts},
}

// InStrongGroup returns the code under which a command runs in a Group on a strong database. ok is false if it cannot.
func InStrongGroup(code Code) (_ Code, ok bool) {
	cmd := code.Command()
	switch {
	case cmd.Flags&Dots == 0:
		return code, true
	case cmd.Name == "delifeq":
		return strongDelIfEqual, true
	case cmd.Name == "fence":
		return strongFence, true
	}
	return strongConflicts, cmd.Name == "conflicts|get"
}

// delOnlyIfEqual is DELIFEQ, for which a value of another type is merely different.
func delOnlyIfEqual(c *Call) {
	release(c)
	if WrongType(c.Reply.Err) {
		c.int(0)
	}
}
