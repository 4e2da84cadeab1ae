package lua

import "math"

// binaryOperator describes an operator. It binds its left and its right operand with the given priorities; a lower
// right one makes it right-associative.
type binaryOperator struct {
	left, right int
	kind        exprKind
	operator    operator
}

const unaryPriority = 8

var binaryOperators = map[string]binaryOperator{
	"or":  {1, 1, exprOr, 0},
	"and": {2, 2, exprAnd, 0},
	"==":  {3, 3, exprEqual, 0},
	"~=":  {3, 3, exprNotEqual, 0},
	"<":   {3, 3, exprLess, 0},
	"<=":  {3, 3, exprLessEqual, 0},
	">":   {3, 3, exprGreater, 0},
	">=":  {3, 3, exprGreaterEqual, 0},
	"..":  {5, 4, exprConcat, 0},
	"+":   {6, 6, exprArithmetic, add},
	"-":   {6, 6, exprArithmetic, subtract},
	"*":   {7, 7, exprArithmetic, multiply},
	"/":   {7, 7, exprArithmetic, divide},
	"%":   {7, 7, exprArithmetic, remainder},
	"^":   {10, 9, exprArithmetic, power},
}

// exprShape says how a statement may use an expression. Parentheses make any expression a shapeValue.
type exprShape uint8

const (
	shapeValue exprShape = iota
	shapeVariable
	shapeCall
)

func (p *parser) constant(v Value) *expr { return &expr{position: p.here(), value: v} }

// settle notes that the value of e is needed here. Lua reads a global or a field only then, which decides the line of
// an error.
func (p *parser) settle(e *expr) *expr {
	if e.kind == exprGlobal || e.kind == exprIndex || e.kind == exprConstant || e.kind == exprLocal {
		e.position = p.here()
	}
	return e
}

func (p *parser) expressions() []*expr {
	list := []*expr{p.expression()}
	for p.accept(",") {
		p.settle(list[len(list)-1])
		list = append(list, p.expression())
	}
	return list
}

func (p *parser) expression() *expr { return p.operation(0) }

// operation parses an expression up to the first binary operator whose priority does not exceed a limit.
func (p *parser) operation(limit int) (e *expr) {
	p.descend()
	switch {
	case p.accept("not"):
		e = p.unary(exprNot)
	case p.accept("-"):
		e = p.unary(exprNegate)
	case p.accept("#"):
		e = p.unary(exprLength)
	default:
		e = p.simple()
	}
	for op := binaryOperators[p.token.kind]; op.left > limit; op = binaryOperators[p.token.kind] {
		p.advance()
		e = &expr{kind: op.kind, operator: op.operator, left: p.settle(e)}
		e.right = p.operation(op.right)
		e.position = p.here()
		e = fold(e)
	}
	p.levels--
	return e
}

func (p *parser) unary(kind exprKind) *expr {
	operand := p.operation(unaryPriority)
	return fold(&expr{position: p.here(), kind: kind, left: operand})
}

// fold simplifies an operation on constants, in the same cases as Lua. That matters for the names in error messages and
// for the sign of zero; see generator.constant.
func fold(e *expr) *expr {
	if e.left.kind != exprConstant {
		return e
	}
	left := e.left.value
	switch {
	case e.kind == exprNot:
		return &expr{position: e.position, value: Bool(!left.Truthy())}
	case e.kind == exprNegate && left.isNumber():
		return &expr{position: e.position, value: Number(-left.number())}
	case e.kind == exprAnd && left.Truthy(), e.kind == exprOr && !left.Truthy():
		return single(e.right)
	case e.kind == exprArithmetic && left.isNumber() && e.right.isNumeral():
		right := e.right.value.number()
		byZero := right == 0 && (e.operator == divide || e.operator == remainder)
		if result := e.operator.apply(left.number(), right); !byZero && !math.IsNaN(result) {
			return &expr{position: e.position, value: Number(result)}
		}
	}
	return e
}

// single cuts an expression to one value, and fixes its position against settle.
func single(e *expr) *expr {
	if e.isMultiple() || e.kind == exprGlobal || e.kind == exprIndex {
		return &expr{position: e.position, kind: exprSingle, left: e}
	}
	return e
}

func (p *parser) simple() *expr {
	switch t := p.token; {
	case p.accept(tokenNumber):
		return p.constant(Number(t.number))
	case p.accept(tokenString):
		return p.constant(String(t.text))
	case p.accept("nil"):
		return p.constant(Value{})
	case p.accept("true"), p.accept("false"):
		return p.constant(Bool(t.kind == "true"))
	case p.accept("function"):
		return p.functionBody(false, p.token.line)
	case t.kind == "{":
		return p.tableConstructor()
	case t.kind == "...":
		f := p.scope().node
		if !f.vararg {
			p.reject("cannot use '...' outside a vararg function")
		}
		f.usesDots = true
		p.advance()
		return &expr{position: p.here(), kind: exprVararg}
	}
	e, _ := p.suffixed()
	return e
}

// suffixed parses a name or an expression in parentheses, and the indexes and calls that follow it.
func (p *parser) suffixed() (e *expr, shape exprShape) {
	switch line := p.token.line; {
	case p.token.kind == tokenName:
		e, shape = p.resolve(p.expectName()), shapeVariable
	case p.accept("("):
		e = p.expression()
		p.expectClosing(")", "(", line)
		e = single(p.settle(e))
	default:
		p.reject("unexpected symbol")
	}
	for {
		switch kind := p.token.kind; {
		case p.accept("."):
			e, shape = p.field(e), shapeVariable
		case p.accept("["):
			key := p.expression()
			p.expect("]")
			e, shape = &expr{position: p.here(), kind: exprIndex, left: e, right: key}, shapeVariable
		case p.accept(":"):
			method := p.nameConstant()
			e, shape = p.call(p.settle(e), method), shapeCall
		case kind == "(" || kind == "{" || kind == tokenString:
			e, shape = p.call(e, nil), shapeCall
		default:
			return e, shape
		}
	}
}

func (p *parser) nameConstant() *expr { return p.constant(String(p.expectName())) }

// field parses the name after a dot.
func (p *parser) field(object *expr) *expr {
	key := p.nameConstant()
	return &expr{position: key.position, kind: exprIndex, left: object, right: key}
}

// call parses the arguments of a call.
func (p *parser) call(callee, method *expr) *expr {
	e := &expr{kind: exprCall, left: callee, right: method}
	line := p.token.line
	switch p.token.kind {
	case "{", tokenString:
		e.list = []*expr{p.simple()}
	case "(":
		if line != p.lastLine {
			p.reject("ambiguous syntax (function call x new statement)")
		}
		p.advance()
		if p.token.kind != ")" {
			e.list = p.expressions()
		}
		p.expectClosing(")", "(", line)
		if len(e.list) > 0 {
			p.settle(e.list[len(e.list)-1])
		}
	default:
		p.reject("function arguments expected")
	}
	e.position = position{line, p.token.start}
	return e
}

func (p *parser) tableConstructor() *expr {
	line := p.token.line
	e := &expr{position: p.here(), kind: exprTable}
	settleItem := func() {
		if n := len(e.fields); n > 0 && e.fields[n-1].key == nil {
			p.settle(e.fields[n-1].value)
		}
	}
	p.expect("{")
	for more := true; more && p.token.kind != "}"; more = p.accept(",") || p.accept(";") {
		settleItem()
		var key *expr
		if p.accept("[") {
			key = p.expression()
			p.expect("]")
			p.expect("=")
		} else if p.token.kind == tokenName && p.lookAhead() == "=" {
			key = p.nameConstant()
			p.advance()
		}
		value := p.expression()
		e.fields = append(e.fields, tableField{key, value, p.lastLine})
	}
	p.expectClosing("}", "{", line)
	settleItem()
	return e
}
