package lua

import (
	"fmt"
	"slices"
)

// Limits of Lua 5.1.
const (
	maxLocals       = 200
	maxUpvalues     = 60
	maxSyntaxLevels = 200
)

// parser builds the syntax tree by recursive descent. This file has its handling of tokens and scopes.
type parser struct {
	lexer    lexer
	token    token // the next one to consume
	lastLine int   // of the last token consumed
	levels   int   // nested blocks and expressions
	scopes   []*functionScope
}

// functionScope is what is visible at the current point of a function.
type functionScope struct {
	node   *funcNode
	locals []*variable
	loops  int // that enclose the current point
}

func parse(source, name string) *funcNode {
	p := &parser{lexer: lexer{source: source, name: name, line: 1}}
	chunk := &funcNode{vararg: true}
	p.scopes = []*functionScope{{node: chunk}}
	p.token.line = 1
	p.advance()
	chunk.body = p.statements()
	p.require(tokenEOF)
	chunk.end = p.here()
	return chunk
}

func (p *parser) advance() { p.lastLine, p.token = p.token.line, p.lexer.scan() }

// lookAhead returns the kind of the token after the next. As in Lua, the next token then counts as being on that
// token's line, which permits a line break between f and its arguments in {f (x)}.
func (p *parser) lookAhead() string {
	ahead := p.lexer
	t := ahead.scan()
	p.token.line = t.line
	return t.kind
}

func (p *parser) here() position { return position{p.lastLine, p.token.start} }

func (p *parser) reject(message string) { p.lexer.failAt(message, p.token) }

// accept consumes the next token if it is of a kind.
func (p *parser) accept(kind string) bool {
	if p.token.kind != kind {
		return false
	}
	p.advance()
	return true
}

func (p *parser) require(kind string) {
	if p.token.kind != kind {
		p.reject("'" + kind + "' expected")
	}
}

func (p *parser) expect(kind string) {
	p.require(kind)
	p.advance()
}

// expectClosing consumes the token that closes what another opened on a line.
func (p *parser) expectClosing(kind, opening string, line int) {
	if p.token.kind != kind && line != p.token.line {
		p.reject(fmt.Sprintf("'%s' expected (to close '%s' at line %d)", kind, opening, line))
	}
	p.expect(kind)
}

func (p *parser) expectName() string {
	name := p.token.text
	p.expect(tokenName)
	return name
}

// descend counts a level of nesting. The caller decrements levels when it is done.
func (p *parser) descend() {
	p.levels++
	if p.levels > maxSyntaxLevels {
		p.lexer.fail("chunk has too many syntax levels")
	}
}

func (p *parser) scope() *functionScope { return p.scopes[len(p.scopes)-1] }

func (p *parser) failLimit(f *funcNode, limit int, what string) {
	where := "main function"
	if f.line > 0 {
		where = fmt.Sprintf("function at line %d", f.line)
	}
	p.lexer.fail(fmt.Sprintf("%s has more than %d %s", where, limit, what))
}

// declare adds a variable to those of one statement. They are not visible until they are passed to activate.
func (p *parser) declare(declared []*variable, name string) []*variable {
	scope := p.scope()
	if len(scope.locals)+len(declared) >= maxLocals {
		p.failLimit(scope.node, maxLocals, "local variables")
	}
	return append(declared, &variable{name: name})
}

func (p *parser) activate(variables []*variable) {
	p.scope().locals = append(p.scope().locals, variables...)
}

// resolve finds the variable that a name refers to. A local of an enclosing function becomes an upvalue of every
// function in between.
func (p *parser) resolve(name string) *expr {
	for depth, scope := range slices.Backward(p.scopes) {
		for _, v := range slices.Backward(scope.locals) {
			if v.name != name {
				continue
			}
			e := &expr{position: p.here(), kind: exprLocal, variable: v}
			v.used = true
			for _, inner := range p.scopes[depth+1:] {
				e.kind, v.captured = exprUpvalue, true
				if f := inner.node; !slices.Contains(f.upvalues, v) {
					if f.upvalues = append(f.upvalues, v); len(f.upvalues) > maxUpvalues {
						p.failLimit(f, maxUpvalues, "upvalues")
					}
				}
			}
			return e
		}
	}
	return &expr{position: p.here(), kind: exprGlobal, value: String(name)}
}
