package lua

import (
	"math"
	"slices"
	"strings"
)

const (
	maxRegisters = 249

	// maxTreeDepth bounds the generator's recursion. The parser does not count a chain like a+b+c as nesting.
	maxTreeDepth = 20000

	// maxBlockSteps caps the cost of a call or of one iteration of a loop, which is otherwise the number of
	// instructions in the body. A long body usually has branches, and runs only in part.
	maxBlockSteps = 64
)

// unit is what the functions of a chunk share while they are generated.
type unit struct {
	source  string
	name    string // for compile errors
	names   *chunkNames
	strings map[string]Value // equal strings share their bytes, so comparing them as keys needs only their address
	depth   int
}

// generator turns the tree of one function into instructions. This file has its handling of code, constants and
// registers.
//
// Registers are allocated like a stack. The visible local variables lie at the bottom, and temporary values above them.
type generator struct {
	*unit
	node      *funcNode
	proto     *Proto
	constants map[constantKey]int
	locals    []*variable // by register; nil for the internal variables of loops
	free      int         // the first unused register
	loops     []loopScope
	at        position // of the next instruction
}

type constantKey struct {
	bits uint64
	text string
	kind Type
}

// loopScope is a loop that encloses the code being generated.
type loopScope struct {
	locals int   // the number of locals outside the loop
	breaks []int // jumps to its end
}

func generateFunction(u *unit, f *funcNode) *Proto {
	p := &Proto{chunk: u.names, params: len(f.params), vararg: f.vararg}
	g := &generator{unit: u, node: f, proto: p, constants: map[constantKey]int{}, at: position{line: max(f.line, 1)}}
	g.reserve(len(f.params))
	g.bind(f.params...)
	if f.arg != nil {
		g.reserve(1)
		g.bind(f.arg)
		p.needsArg = f.arg.used && !f.usesDots
	}
	g.statements(f.body)
	g.at = f.end
	g.emit(opReturn, 0, 1, 0, 0)
	p.steps = min(len(p.code), maxBlockSteps)
	p.code, p.lines, p.names = slices.Clone(p.code), slices.Clone(p.lines), slices.Clone(p.names) // drop spare capacity
	return p
}

// fail reports an error at the token that follows the current position.
func (g *generator) fail(message string) {
	l := lexer{source: g.source, name: g.name, line: 1}
	t := l.scan()
	for t.start < g.at.offset {
		t = l.scan()
	}
	l.failAt(message, t)
}

// descend counts a level of recursion. The caller decrements depth when it is done.
func (g *generator) descend(e *expr) {
	g.depth++
	if g.depth > maxTreeDepth {
		g.at = e.position
		g.fail("function or expression too complex")
	}
}

// emit adds an instruction and returns its index.
func (g *generator) emit(op opcode, a, b, c, x int) int {
	p := g.proto
	p.code = append(p.code, instruction{op, uint8(a), uint8(b), uint8(c), int32(x)})
	p.lines = append(p.lines, int32(g.at.line))
	return len(p.code) - 1
}

func (g *generator) jump() int { return g.emit(opJump, 0, 0, 0, 0) }

// land makes jumps lead to the next instruction.
func (g *generator) land(jumps ...int) {
	for _, from := range jumps {
		g.proto.code[from].x = int32(len(g.proto.code) - from - 1)
	}
}

// jumpBack adds a loop instruction that leads to an earlier one.
func (g *generator) jumpBack(op opcode, a, c, target int) {
	length := len(g.proto.code) + 1 - target
	g.emit(op, a, min(length, maxBlockSteps), c, -length)
}

// reserve allocates n registers and returns the first.
func (g *generator) reserve(n int) int {
	g.free += n
	if g.free > maxRegisters {
		g.fail("function or expression too complex")
	}
	g.proto.registers = max(g.proto.registers, g.free)
	return g.free - n
}

// bind makes variables the next locals. Their registers must have been reserved.
func (g *generator) bind(variables ...*variable) {
	for _, v := range variables {
		if v != nil {
			v.register = len(g.locals)
		}
		g.locals = append(g.locals, v)
	}
}

// closeLocals closes the upvalues of the locals from a register on, if there can be any.
func (g *generator) closeLocals(from int) {
	if slices.ContainsFunc(g.locals[from:], func(v *variable) bool { return v != nil && v.isShared() }) {
		g.emit(opClose, from, 0, 0, 0)
	}
}

// dropLocals ends the scope of the locals from a register on.
func (g *generator) dropLocals(from int) {
	g.closeLocals(from)
	g.locals, g.free = g.locals[:from], from
}

// intern returns the chunk's copy of a string, which does not keep the source alive.
func (g *generator) intern(text string) Value {
	v, ok := g.strings[text]
	if !ok {
		v = String(strings.Clone(text)).withHash()
		g.strings[text] = v
		g.proto.textBytes += len(text) + len(text)/8 + sizeValue
	}
	return v
}

// constant returns the index of a constant. As in Lua 5.1, 0 and -0 are one constant, with the sign that the function
// uses first.
func (g *generator) constant(v Value) int {
	key := constantKey{kind: v.Type()}
	switch {
	case v.isString():
		v, key.text = g.intern(v.text()), v.text()
	case v.isNumber():
		key.bits = math.Float64bits(normalized(v).number())
	case v.Truthy():
		key.bits = 1
	}
	index, ok := g.constants[key]
	if !ok {
		index = len(g.proto.constants)
		g.constants[key], g.proto.constants = index, append(g.proto.constants, v)
	}
	return index
}

// describe records that the last instruction reads the value of e from a register.
func (g *generator) describe(register int, e *expr) {
	switch e.kind {
	case exprSingle:
		g.describe(register, e.left)
	case exprLocal:
		g.describeAs(register, nameLocal, e.variable.name)
	case exprUpvalue:
		g.describeAs(register, nameUpvalue, e.variable.name)
	case exprGlobal:
		g.describeAs(register, nameGlobal, e.value.text())
	case exprIndex:
		name := "?"
		if e.right.kind == exprConstant && e.right.value.isString() {
			name, _, _ = strings.Cut(e.right.value.text(), "\x00")
		}
		g.describeAs(register, nameField, name)
	}
}

func (g *generator) describeAs(register int, kind nameKind, name string) {
	p := g.proto
	p.names = append(p.names, operandName{g.intern(name).text(), int32(len(p.code) - 1), uint8(register), kind})
}
