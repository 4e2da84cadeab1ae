package script

import (
	"strings"
)

// Flags are what a script says of itself in its first line, or a function where it is registered.
type Flags uint8

// The flags. A script without a first line of its own is Compat, and none of the others.
const (
	NoWrites Flags = 1 << iota
	AllowOOM
	AllowStale
	NoCluster
	AllowCrossSlotKeys
	Compat
)

// MayRun answers why a script cannot run where there is no room, unless it says that it can.
func (f Flags) MayRun(full bool) (errText string) {
	if full && f&(AllowOOM|NoWrites|Compat) == 0 {
		return "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'"
	}
	return ""
}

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

// shebang reads a first line such as "#!lua flags=no-writes,allow-oom". It stays in the body as an empty line.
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
