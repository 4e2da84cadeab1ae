package script

import (
	"shoal/internal/carve"
	"shoal/internal/lua"
)

// programMemory is what the runs of programs reuse. A program can leave no value for a later run: see sandbox. The
// function of a library can, so it gets memory of its own.
type programMemory struct {
	closure    lua.ScratchClosure
	keys, args lua.ScratchList
	texts      carve.Strings
}

// lists returns KEYS and ARGV.
func (p *programMemory) lists(s *lua.State, r *Run) (keys, args lua.Value) {
	return p.list(s, &p.keys, r.Keys), p.list(s, &p.args, r.Args)
}

// list is newStringList in reused memory.
func (p *programMemory) list(s *lua.State, scratch *lua.ScratchList, values [][]byte) lua.Value {
	t := scratch.New(s, listSize(len(values)))
	s.Alloc(totalBytes(values))
	for i, v := range values {
		t.Array()[i] = lua.String(p.texts.Of(v))
	}
	return t.Value()
}

func (p *programMemory) clear() {
	p.closure.Clear()
	p.keys.Clear()
	p.args.Clear()
}

// commandMemory is the source of the commands that scripts call. It is not reused, because a Space may keep keys and
// values.
type commandMemory struct {
	lists carve.Lists
	bytes carve.Bytes
}
