package rewrite

import (
	"slices"

	"shoal/internal/types"
)

// selected restricts the action of a data command to the keys that are imported. It refuses a command that may carry
// data from other keys to those.
func (t *Translator) selected(a Action, cmd *types.Command, args [][]byte) (Action, error) {
	keys := cmd.Keys.Of(args)
	leftOut := func(key []byte) bool { return !t.Selects(key) }
	switch {
	case slices.Contains([]string{"del", "unlink", "mset", "msetnx", "msetex", "smove"}, cmd.Name):
		a.Writes = slices.DeleteFunc(a.Writes, func(w Write) bool { return leftOut(w.Key) }) // each has one key
		return a, nil
	case cmd.Help.Group == "scripting":
		return refuse(args, "a script may use keys that --match leaves out")
	case !slices.ContainsFunc(keys, t.Selects):
		return Action{}, nil
	case slices.ContainsFunc(keys, leftOut), cmd.Name == "sort" && slices.ContainsFunc(args, readsPattern):
		return refuse(args, "it also uses keys that --match leaves out")
	}
	return a, nil
}

func readsPattern(option []byte) bool { return types.Is(option, "by") || types.Is(option, "get") }
