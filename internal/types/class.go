package types

import "slices"

// Class says where a command runs in a cluster with sites, unless a rule for its keys says otherwise.
type Class uint8

// The classes, in ascending order.
const (
	// Local commands run in the client's site, because concurrent calls merge. One that turns out to be a conditional
	// write, as RESTORE without REPLACE does, goes to the home site then.
	Local Class = iota
	// PrefersHome commands run in the home site while that can be reached. Concurrent calls in two sites would return
	// an element twice, or hide each other's change.
	PrefersHome
	// OnlyHome commands fail without the home site, because only one client may win.
	OnlyHome
)

// String returns the name that the manual uses.
func (c Class) String() string { return [...]string{"local", "prefers-home", "only-home"}[c] }

// ClassOf returns the highest class of an operation's commands.
func ClassOf(code Code, args [][]byte) (class Class) {
	code, args = unwrap(code, args)
	switch cmd := code.Command(); {
	case !code.Write():
		return Local
	case code == unless:
		return OnlyHome
	case code == chainCode|Writes:
		for inner, own := range commandsIn(args) {
			class = max(class, classOfCommand(inner.Command(), own))
		}
		return class
	case code == groupCode|Writes:
		for inner, own := range commandsIn(args) {
			if inner == unless {
				return OnlyHome
			}
			class = max(class, classOfCommand(inner.Command(), own[min(1, len(own)):]))
		}
		return class
	default:
		return classOfCommand(cmd, args)
	}
}

func classOfCommand(cmd *Command, args [][]byte) Class {
	switch {
	case cmd == nil:
		return Local
	case cmd.ClassByArgs != nil:
		return cmd.ClassByArgs(args)
	}
	return cmd.Class
}

// commandsIn yields the code and the arguments of each command in a chain or a group, as far as they can be decoded.
func commandsIn(args [][]byte) func(yield func(Code, [][]byte) bool) {
	return func(yield func(Code, [][]byte) bool) {
		for len(args) > 0 {
			code, n, ok := head(args[0])
			if !ok || n >= len(args) || !yield(code, args[1:1+n]) {
				return
			}
			args = args[1+n:]
		}
	}
}

// classOfOptions returns the class that the options of SET or MSETEX give it.
func classOfOptions(options [][]byte) Class {
	has := func(word string) bool {
		return slices.ContainsFunc(options, func(option []byte) bool { return Is(option, word) })
	}
	switch {
	case has("nx"):
		return OnlyHome
	case has("get"):
		return PrefersHome
	}
	return Local
}

func classOfSet(args [][]byte) Class { return classOfOptions(args[min(1, len(args)):]) }

func classOfSetAll(args [][]byte) Class {
	if x, errText := ParseSetAll(args, 1); errText == "" && (x.OnlyNew() || x.OnlyExisting()) {
		return OnlyHome
	}
	return Local
}

// classOfSetFields is the class of HSETEX, whose options may precede or follow its fields.
func classOfSetFields(args [][]byte) Class {
	for i := 0; i < len(args); i++ {
		switch arg := args[i]; {
		case Is(arg, "fields") && i+1 < len(args):
			pairs, _ := ParseInt(args[i+1])
			i += 1 + 2*int(min(max(0, pairs), int64(len(args))))
		case Is(arg, "fnx"), Is(arg, "nx"):
			return OnlyHome
		}
	}
	return Local
}

// classOfDeleteIf is the class of DELEX, which is DEL without a comparison.
func classOfDeleteIf(args [][]byte) Class {
	if len(args) == 0 {
		return Local
	}
	return OnlyHome
}
