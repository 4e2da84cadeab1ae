package lua

import (
	"cmp"
	"slices"
)

// Proto is a compiled function. It never changes, so any number of States may run it at once.
type Proto struct {
	code      []instruction
	constants []Value // strings have their hash
	children  []*Proto
	captures  []capture
	params    int
	registers int
	steps     int // the cost of a call
	vararg    bool
	needsArg  bool // whether the extra arguments go into the table arg, because the function does not use "..."

	textBytes int // of the strings and names that first occur in this function

	chunk *chunkNames
	lines []int32       // of each instruction
	names []operandName // ordered by pc
}

// chunkNames are the names of the chunk that a function belongs to.
type chunkNames struct {
	given string // as loadstring takes it
	shown string // in messages
}

// capture says where a new closure finds one of its upvalues.
type capture struct {
	kind  captureKind
	index uint8 // of a register or an upvalue of the enclosing function
}

type captureKind uint8

const (
	copyLocal captureKind = iota
	shareLocal
	inheritUpvalue
)

// operandName records which variable or field an instruction's operand came from, for error messages.
type operandName struct {
	name     string
	pc       int32
	register uint8
	kind     nameKind
}

type nameKind uint8

const (
	nameLocal nameKind = iota
	nameUpvalue
	nameGlobal
	nameField
	nameMethod
)

var nameKinds = [...]string{"local", "upvalue", "global", "field", "method"}

func (p *Proto) operandName(pc, register int) (operandName, bool) {
	i, _ := slices.BinarySearchFunc(p.names, pc, func(n operandName, pc int) int { return cmp.Compare(int(n.pc), pc) })
	for ; i < len(p.names) && int(p.names[i].pc) == pc; i++ {
		if int(p.names[i].register) == register {
			return p.names[i], true
		}
	}
	return operandName{}, false
}

// Size returns an upper estimate of the bytes that the function and those nested in it occupy. A Proto does not refer
// to its source text.
func (p *Proto) Size() int {
	size := p.ownSize()
	for _, child := range p.children {
		size += child.Size()
	}
	return size
}

func (p *Proto) ownSize() int {
	const sizeProto, sizeInstruction, sizeLine, sizeCapture, sizeName = 256, 8, 4, 2, 24
	size := sizeProto + cap(p.code)*sizeInstruction + cap(p.lines)*sizeLine + cap(p.constants)*sizeValue +
		cap(p.children)*sizePointer + cap(p.captures)*sizeCapture + cap(p.names)*sizeName
	return size + p.textBytes
}
