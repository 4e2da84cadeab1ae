package resp

import (
	"errors"
	"maps"
	"slices"
)

// Rename is one rename-command directive. An empty To disables the command.
type Rename struct{ From, To string }

// These messages are Redis's.
var (
	//lint:ignore ST1005 Redis capitalizes it.
	errRenameUnknown = errors.New("No such command in rename-command")
	//lint:ignore ST1005 Redis capitalizes it.
	errRenameTaken = errors.New("Target command name already exists")
)

// Renamed returns a table in which clients and scripts call commands by their new names. The directives apply in order.
// As in Redis, ACL rules, COMMAND replies and statistics keep the built-in names, so a new name stays secret.
//
// A directive that names an unsupported Redis command is accepted: that command is already unavailable.
func (t *Table) Renamed(renames []Rename) (*Table, error) {
	if len(renames) == 0 {
		return t, nil
	}
	byName := maps.Clone(t.byName)
	for _, r := range renames {
		from, to := folded([]byte(r.From)), folded([]byte(r.To))
		cmd := byName[from]
		if cmd == nil && !isUnsupportedCommand(from) {
			return nil, &RenameError{r.From, errRenameUnknown}
		}
		delete(byName, from)
		if byName[to] != nil {
			return nil, &RenameError{r.From, errRenameTaken}
		}
		if cmd != nil && to != "" {
			byName[to] = cmd
		}
	}
	out := &Table{byName: byName, builtin: t, longest: t.longest}
	enabled := map[*Command]bool{}
	for name, cmd := range byName {
		enabled[cmd], out.longest = true, max(out.longest, len(name))
	}
	out.list = slices.DeleteFunc(slices.Clone(t.list), func(c *Command) bool { return !enabled[c] })
	return out, nil
}

// RenameError reports an invalid rename-command directive. It omits the new name, which is a secret.
type RenameError struct {
	Command string
	Cause   error
}

func (e *RenameError) Error() string { return "rename-command " + e.Command + ": " + e.Cause.Error() }

// Unwrap returns the cause.
func (e *RenameError) Unwrap() error { return e.Cause }

// BuiltinName translates the name by which a script calls a command into the command's built-in name. It returns nil
// if rename-command has taken the name away.
func (t *Table) BuiltinName(name []byte) []byte {
	if t.builtin == nil {
		return name
	}
	switch cmd, was := t.Lookup(name), t.builtin.Lookup(name); {
	case cmd == was:
		return name
	case cmd == nil:
		return nil
	default:
		return []byte(cmd.Name)
	}
}

// keepsNames reports whether all of the given commands are available under their built-in names.
func (t *Table) keepsNames(names ...string) bool {
	return t.builtin == nil ||
		!slices.ContainsFunc(names, func(name string) bool { return t.byName[name] != t.builtin.byName[name] })
}

// folded returns a name in lower case.
func folded(name []byte) string {
	name = slices.Clone(name)
	lowerASCII(name)
	return string(name)
}
