package lua

// ScratchList is the memory of a table that lives for one run. The host must be sure that no Lua value outlasts the run
// that can reach the table.
type ScratchList struct {
	table Table
	array [32]Value
	used  int // of array
}

// New is State.NewTable(n, 0), and cannot be told from it. The ScratchList must be new or cleared.
func (l *ScratchList) New(s *State, n int) *Table {
	if n > len(l.array) {
		return s.NewTable(n, 0)
	}
	s.Alloc(sizeTable + n*sizeValue)
	if n > 0 {
		l.used = max(n, embedded)
		l.table.array = l.array[:n:l.used]
	}
	return &l.table
}

// Clear undoes all that the run has done to the table.
func (l *ScratchList) Clear() {
	clear(l.array[:l.used])
	l.table, l.used = Table{}, 0
}

// ScratchClosure is the memory of a chunk's function that lives for one run, like a ScratchList.
type ScratchClosure struct{ function Function }

// New is NewClosure.
func (c *ScratchClosure) New(p *Proto, env *Table) *Function {
	c.function = Function{proto: p, env: env}
	return &c.function
}

// Clear drops the references of the function.
func (c *ScratchClosure) Clear() { c.function = Function{} }
