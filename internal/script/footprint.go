package script

import (
	"slices"

	lua "github.com/yuin/gopher-lua"
)

// Bytes that the parts of a compiled function take on a 64-bit machine.
const (
	sizeProto    = 240 + 512 // lua.FunctionProto, and the initial capacity of its private list of string constants
	sizeConstant = 48        // the interface, its box, and its slot in that list
	sizeLocal    = 40        // lua.DbgLocalInfo and the pointer to it
	sizeCall     = 24        // lua.DbgCall
	sizeString   = 16        // a string header
	sizeWord     = 8
	sizeHeader   = 160 // a Program or a Library with its SHA1
	sizeListed   = 48  // a Function
)

// shrink releases the spare capacity of a compiled function and of those nested in it, and returns the bytes that they
// still take. The compiler reserves 14 KB for every function, and even a one-line script has two functions.
func shrink(p *lua.FunctionProto) int {
	p.Code, p.DbgSourcePositions = slices.Clone(p.Code), slices.Clone(p.DbgSourcePositions)
	p.Constants, p.FunctionPrototypes = slices.Clone(p.Constants), slices.Clone(p.FunctionPrototypes)
	p.DbgLocals, p.DbgCalls = slices.Clone(p.DbgLocals), slices.Clone(p.DbgCalls)
	p.DbgUpvalues = slices.Clone(p.DbgUpvalues)

	size := sizeProto + 4*cap(p.Code) + sizeWord*(cap(p.DbgSourcePositions)+cap(p.FunctionPrototypes)) +
		sizeConstant*cap(p.Constants) + sizeLocal*cap(p.DbgLocals) + sizeCall*cap(p.DbgCalls) +
		sizeString*cap(p.DbgUpvalues)
	for _, c := range p.Constants {
		if s, ok := c.(lua.LString); ok {
			size += allocated(len(s))
		}
	}
	for _, local := range p.DbgLocals {
		size += allocated(len(local.Name))
	}
	for _, call := range p.DbgCalls {
		size += allocated(len(call.Name))
	}
	for _, name := range p.DbgUpvalues {
		size += allocated(len(name))
	}
	for _, nested := range p.FunctionPrototypes {
		size += shrink(nested)
	}
	return size
}

// allocated estimates what an allocation of n bytes takes once the allocator has rounded it up.
func allocated(n int) int { return n + n/8 + sizeWord }

// Size is the memory that the program takes with its text, in bytes.
func (p *Program) Size() int { return p.size }

// Size is the memory that the library takes with its text, in bytes. It excludes the library's variables, which belong
// to the machines that run it.
func (l *Library) Size() int { return l.size }
