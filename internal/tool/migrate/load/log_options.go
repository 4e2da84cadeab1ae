package load

import (
	"bytes"
	"fmt"
	"slices"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// commandsOf returns the commands on keys that stand for a command of a log.
func commandsOf(a *rewrite.Action) (commands [][][]byte) {
	if a.Barrier != nil {
		commands = append(commands, a.Barrier.Query)
	}
	for _, w := range a.Writes {
		commands = append(commands, w.Args)
	}
	return commands
}

// whatIsLacking returns why shoal would refuse a command that it has, and that a later release of Redis has extended,
// or "". The command has a valid number of arguments.
func whatIsLacking(args [][]byte) string {
	switch name := args[0]; {
	case types.Is(name, "bitop") && !isAny(args[1], "and", "or", "xor", "not"):
		return fmt.Sprintf("shoal does not have the operation %.20q", args[1])
	case isAny(name, "zunionstore", "zinterstore"):
		keys, _ := types.ParseInt(args[2])
		options := args[3+min(max(keys, 0), int64(len(args)-3)):]
		for i := 1; i < len(options); i++ {
			if types.Is(options[i-1], "aggregate") && !isAny(options[i], "sum", "min", "max") {
				return fmt.Sprintf("shoal does not have the aggregate %.20q", options[i])
			}
		}
	case types.Is(name, "restore"):
		_, err := rdb.Decode(args[3])
		if err != nil {
			return fmt.Sprintf("shoal cannot read its value (%v)", err)
		}
	}
	return ""
}

// sortsByPattern reports whether a command is a SORT that reads keys which it does not name.
func sortsByPattern(args [][]byte) bool {
	if !types.Is(args[0], "sort") {
		return false
	}
	for i := 2; i < len(args)-1; i++ {
		if isAny(args[i], "by", "get") && bytes.ContainsRune(args[i+1], '*') {
			return true
		}
		if isAny(args[i], "by", "get", "store") {
			i++
		}
	}
	return false
}

func isAny(arg []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return types.Is(arg, word) })
}
