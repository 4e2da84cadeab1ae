package lua

import "slices"

// GoFunction is a function that scripts can call. Its arguments are on the stack at the indexes 1 to s.Top(). It
// returns how many values at the top of the stack are its results.
type GoFunction func(s *State) int

// Function is a Lua closure or a Go function. It belongs to one State.
type Function struct {
	proto    *Proto // nil for a Go function
	native   GoFunction
	env      *Table
	upvalues []Value // copies of variables that never change, and references to the others
	mark     uint32  // see census
	iterator iteratorKind
}

// upvalue is a local variable that closures share. It is open while the variable is on the stack of a thread.
type upvalue struct {
	value  *Value // a stack slot while open, and then &closed
	closed Value  // while open, the thread, whose stack the upvalue keeps alive
	index  int32  // of the stack slot
	mark   uint32 // see census
}

// NewFunction wraps a Go function. List the Lua values that it captures in keep, so that they count as live memory.
func NewFunction(f GoFunction, keep ...Value) *Function {
	return &Function{native: f, upvalues: slices.Clone(keep)}
}

// NewClosure makes the function of a compiled chunk, whose global variables are the fields of env.
func NewClosure(p *Proto, env *Table) *Function { return &Function{proto: p, env: env} }

// IsGo reports whether the function is written in Go.
func (f *Function) IsGo() bool { return f.proto == nil }

// allocateFunction makes a function with room for its upvalues, in one allocation if they are few.
func allocateFunction(upvalues int) *Function {
	switch {
	case upvalues == 0 || upvalues > 4:
		return &Function{upvalues: make([]Value, upvalues)}
	case upvalues <= 2:
		both := &struct {
			function Function
			upvalues [2]Value
		}{}
		both.function.upvalues = both.upvalues[:upvalues]
		return &both.function
	}
	both := &struct {
		function Function
		upvalues [4]Value
	}{}
	both.function.upvalues = both.upvalues[:upvalues]
	return &both.function
}
