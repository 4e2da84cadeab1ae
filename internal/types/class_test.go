package types

import (
	"bytes"
	"testing"
)

func TestClassesOfCommands(t *testing.T) {
	for line, want := range map[string]Class{
		"get k": Local, "set k v": Local, "set k nx": Local, "set k v EX 5": Local, "incr k": Local, "del k": Local,
		"hset k f v": Local, "rpush k v": Local, "delex k": Local,
		"xadd k * f v": PrefersHome, "set k v GET": PrefersHome,
		"lpop k": PrefersHome, "spop k": PrefersHome, "getdel k": PrefersHome,
		"set k v PX 5 NX": OnlyHome, "set k v IFEQ w": OnlyHome, "setnx k v": OnlyHome, "hsetnx k f v": OnlyHome,
		"delex k IFEQ v":            OnlyHome,
		"hsetex k FNX FIELDS 1 f v": OnlyHome, "hsetex k FIELDS 1 f v FNX": OnlyHome, "hsetex k FIELDS 1 fnx nx": Local,
	} {
		words := bytes.Fields([]byte(line))
		code := Named(string(words[0])).Command().For(words).Code
		if got := ClassOf(code, words[2:]); got != want {
			t.Errorf("%s is %s, want %s", line, got, want)
		}
	}
}
