package lua

// The sizes of the interpreter's objects in bytes, as the memory limit counts them.
const (
	sizeValue    = 16
	sizeNode     = 40
	sizeTable    = 80
	sizeFunction = 64
	sizeUpvalue  = 32
	sizePointer  = 8
	sizeFrame    = 48
	sizeThread   = 128

	// A string up to this length is counted once per reference, which is cheaper than recognizing it.
	shortString = 32
)

// census adds up the memory that is reachable from some values. Go's garbage collector does the freeing. An object has
// been counted if its mark equals that of the census.
type census struct {
	mark    uint32
	bytes   int64
	visits  int
	pending []Value         // objects whose contents have not been counted
	strings map[uintptr]int // the counted length of each long string
	protos  map[*Proto]bool
}

// LiveBytes returns the memory that the script can reach, and counts the steps for finding it.
func (s *State) LiveBytes() int64 {
	roots := []Value{s.main.Value(), s.thread.Value()}
	if s.stringMeta != nil {
		roots = append(roots, s.stringMeta.Value())
	}
	s.concatBuffer = nil // it may be garbage
	c := s.takeCensus(roots)
	s.Spend(c.visits / slotsPerStep)
	return c.bytes
}

// Reachable returns the memory that can be reached from some values, including the environments of functions. It is not
// metered, so it can be called between runs.
func (s *State) Reachable(roots ...Value) int64 { return s.takeCensus(roots).bytes }

func (s *State) takeCensus(roots []Value) *census {
	s.censuses = max(s.censuses+1, 1)
	c := &census{mark: s.censuses, strings: map[uintptr]int{}, protos: map[*Proto]bool{}}
	c.addAll(roots)
	for len(c.pending) > 0 {
		v := c.pending[len(c.pending)-1]
		c.pending = c.pending[:len(c.pending)-1]
		switch v.Type() {
		case TypeTable:
			c.scanTable(v.Table())
		case TypeFunction:
			c.scanFunction(v.Function())
		case TypeThread:
			c.scanThread(v.Thread())
		}
	}
	return c
}

func (c *census) addAll(values []Value) {
	for _, v := range values {
		c.add(v)
	}
}

func (c *census) add(v Value) {
	c.visits++
	var mark *uint32
	switch v.Type() {
	case TypeString:
		c.addString(v)
	case TypeTable:
		mark = &v.Table().mark
	case TypeFunction:
		mark = &v.Function().mark
	case TypeThread:
		mark = &v.Thread().mark
	}
	if mark != nil && *mark != c.mark {
		*mark = c.mark
		c.pending = append(c.pending, v)
	}
}

// addString counts strings that start at the same address once, with the greatest of their lengths.
func (c *census) addString(v Value) {
	length := len(v.text())
	if length <= shortString {
		c.bytes += int64(length)
	} else if counted := c.strings[v.address()]; length > counted {
		c.strings[v.address()] = length
		c.bytes += int64(length - counted)
	}
}

func (c *census) scanTable(t *Table) {
	c.bytes += int64(sizeTable + cap(t.array)*sizeValue + len(t.nodes)*sizeNode)
	if t.meta != nil {
		c.add(t.meta.Value())
	}
	c.addAll(t.array)
	for i := range t.nodes[:t.used] {
		c.add(t.nodes[i].key)
		c.add(t.nodes[i].value)
	}
}

func (c *census) scanFunction(f *Function) {
	c.bytes += int64(sizeFunction + cap(f.upvalues)*sizeValue)
	if f.env != nil {
		c.add(f.env.Value())
	}
	if f.proto != nil {
		c.addProto(f.proto)
	}
	for _, v := range f.upvalues {
		if v.Type() != typeUpvalue {
			c.add(v)
		} else if u := v.upvalue(); u.mark != c.mark {
			u.mark = c.mark
			c.bytes += sizeUpvalue
			c.add(u.closed)
		}
	}
}

func (c *census) addProto(p *Proto) {
	if !c.protos[p] {
		c.protos[p] = true
		c.bytes += int64(p.ownSize())
		for _, child := range p.children {
			c.addProto(child)
		}
	}
}

// scanThread also clears the unused part of the stack, so that Go can free what was not counted.
func (c *census) scanThread(t *Thread) {
	c.bytes += int64(sizeThread + len(t.stack)*sizeValue + cap(t.frames)*sizeFrame)
	c.add(t.globals.Value())
	end := t.extent()
	c.addAll(t.stack[:end])
	clear(t.stack[end:])
	clear(t.frames[len(t.frames):cap(t.frames)])
}
