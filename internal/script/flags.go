package script

import (
	"strings"
)

// Flags are the properties that a script declares in its first line, or a function in its registration.
type Flags uint8

// The flags. A script without a "#!" line has Compat and no other flag.
const (
	NoWrites Flags = 1 << iota
	AllowOOM
	AllowStale
	NoCluster
	AllowCrossSlotKeys
	Compat
)

// FlagNames are the flags' names, in the order of their bits.
var FlagNames = []string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

func flagNamed(name string) (Flags, bool) {
	for i, known := range FlagNames {
		if name == known {
			return 1 << i, true
		}
	}
	return 0, false
}

// shebang reads a first line such as "#!lua flags=no-writes,allow-oom". The body keeps the line break.
func shebang(text string) (f Flags, body string, err error) {
	if !strings.HasPrefix(text, "#!") {
		return Compat, text, nil
	}
	line, _, ok := strings.Cut(text, "\n")
	if !ok {
		return 0, "", Refusal("Invalid script shebang")
	}
	words := strings.Fields(line)
	if words[0] != "#!lua" {
		return 0, "", Refuse("Unexpected engine in script shebang: %s", words[0])
	}
	for _, word := range words[1:] {
		list, ok := strings.CutPrefix(word, "flags=")
		if !ok {
			return 0, "", Refuse("Unknown lua shebang option: %s", word)
		}
		for _, name := range strings.Split(list, ",") {
			flag, ok := flagNamed(name)
			if !ok && name != "" {
				return 0, "", Refuse("Unexpected flag in script shebang: %s", name)
			}
			f |= flag
		}
	}
	return f, text[len(line):], nil
}
