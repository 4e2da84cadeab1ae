package apply

import (
	"maps"

	"shoal/internal/rdb"
	"shoal/internal/script"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// LibraryChange is a change of the source's function libraries.
type LibraryChange struct {
	Load   map[string]string // code by name
	Delete []string
	Flush  bool // deletes all that Load lacks
}

// LibraryChangeOf returns the change that a translated FUNCTION command makes. An error is a *rewrite.Refusal.
func LibraryChangeOf(args [][]byte) (LibraryChange, error) {
	change, last := LibraryChange{Load: map[string]string{}}, args[len(args)-1]
	var codes [][]byte
	var err error
	switch {
	case types.Is(args[1], "flush"):
		change.Flush = true
	case types.Is(args[1], "delete"):
		change.Delete = []string{string(last)}
	case types.Is(args[1], "restore") && len(args) > 2:
		change.Flush = types.Is(last, "flush")
		codes, err = rdb.DecodeFunctions(args[2])
	default:
		codes = [][]byte{last}
	}
	for _, code := range codes {
		var name string
		if name, err = script.LibraryName(string(code)); err != nil {
			break
		}
		change.Load[name] = string(code)
	}
	if err != nil {
		return LibraryChange{}, &rewrite.Refusal{Args: args, Reason: err.Error(), Class: rewrite.Functions}
	}
	return change, nil
}

// ApplyTo makes the change in a map from names to code.
func (c LibraryChange) ApplyTo(libraries map[string]string) {
	if c.Flush {
		clear(libraries)
	}
	for _, name := range c.Delete {
		delete(libraries, name)
	}
	maps.Copy(libraries, c.Load)
}
