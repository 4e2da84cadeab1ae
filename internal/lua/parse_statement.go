package lua

func (p *parser) atBlockEnd() bool {
	switch p.token.kind {
	case "else", "elseif", "end", "until", tokenEOF:
		return true
	}
	return false
}

// statements parses up to the end of a block, and leaves the block's locals visible.
func (p *parser) statements() (list []statement) {
	p.descend()
	for last := false; !last && !p.atBlockEnd(); p.accept(";") {
		last = p.token.kind == "return" || p.token.kind == "break"
		list = append(list, p.statement())
	}
	p.levels--
	return list
}

// block parses statements in a scope of their own, which starts with the given variables.
func (p *parser) block(variables []*variable) []statement {
	scope := p.scope()
	visible := len(scope.locals)
	p.activate(variables)
	list := p.statements()
	scope.locals = scope.locals[:visible]
	return list
}

// loopBody parses a block and its "end".
func (p *parser) loopBody(variables []*variable, keyword string, line int) []statement {
	p.scope().loops++
	body := p.block(variables)
	p.scope().loops--
	p.expectClosing("end", keyword, line)
	return body
}

func (p *parser) statement() statement {
	line := p.token.line
	switch {
	case p.accept("local"):
		return p.localStatement()
	case p.accept("if"):
		return p.ifStatement(line)
	case p.accept("for"):
		return p.forLoop(line)
	case p.accept("repeat"):
		return p.repeatLoop(line)
	case p.accept("function"):
		return p.functionStatement(line)
	case p.accept("while"):
		condition := p.expression()
		p.expect("do")
		return &whileLoop{condition, p.loopBody(nil, "while", line)}
	case p.accept("do"):
		body := p.block(nil)
		p.expectClosing("end", "do", line)
		return &doStatement{body}
	case p.accept("return"):
		if p.atBlockEnd() || p.token.kind == ";" {
			return &returnStatement{}
		}
		return &returnStatement{p.expressions()}
	case p.accept("break"):
		if p.scope().loops == 0 {
			p.reject("no loop to break")
		}
		return &breakStatement{}
	}
	e, shape := p.suffixed()
	if shape == shapeCall {
		return &callStatement{e}
	}
	return p.assignment(e, shape)
}

func (p *parser) assignment(target *expr, shape exprShape) statement {
	a := &assignment{}
	for {
		if shape != shapeVariable {
			p.reject("syntax error")
		}
		a.targets = append(a.targets, assigned(target))
		if !p.accept(",") {
			break
		}
		target, shape = p.suffixed()
		if limit := maxSyntaxLevels - p.levels; len(a.targets) > limit {
			p.failLimit(p.scope().node, limit, "variables in assignment")
		}
	}
	p.expect("=")
	a.values = p.expressions()
	a.line = p.lastLine
	return a
}

// assigned notes that an expression is the target of an assignment, and returns it.
func assigned(target *expr) *expr {
	if target.variable != nil {
		target.variable.assigned = true
	}
	return target
}

func (p *parser) localStatement() statement {
	if p.accept("function") {
		variables := p.declare(nil, p.expectName())
		p.activate(variables)
		return &localFunction{variables[0], p.functionBody(false, p.token.line)}
	}
	s := &localStatement{variables: p.declare(nil, p.expectName())}
	for p.accept(",") {
		s.variables = p.declare(s.variables, p.expectName())
	}
	if p.accept("=") {
		s.values = p.expressions()
	}
	p.activate(s.variables)
	return s
}

func (p *parser) functionStatement(line int) statement {
	target := p.resolve(p.expectName())
	for p.accept(".") {
		target = p.field(target)
	}
	method := p.accept(":")
	if method {
		target = p.field(target)
	}
	return &assignment{[]*expr{assigned(target)}, []*expr{p.functionBody(method, line)}, line}
}

// functionBody parses the parameters and the statements of a function.
func (p *parser) functionBody(method bool, line int) *expr {
	f := &funcNode{line: line}
	p.scopes = append(p.scopes, &functionScope{node: f})
	p.expect("(")
	var locals []*variable
	if method {
		locals = p.declare(locals, "self")
	}
	for more := p.token.kind != ")"; more; more = !f.vararg && p.accept(",") {
		switch {
		case p.token.kind == tokenName:
			locals = p.declare(locals, p.expectName())
		case p.accept("..."):
			locals, f.vararg = p.declare(locals, "arg"), true
		default:
			p.reject("<name> or '...' expected")
		}
	}
	f.params = locals
	if f.vararg {
		f.params, f.arg = locals[:len(locals)-1], locals[len(locals)-1]
	}
	p.expect(")")
	f.body = p.block(locals)
	p.expectClosing("end", "function", line)
	f.end = p.here()
	p.scopes = p.scopes[:len(p.scopes)-1]
	return &expr{position: f.end, kind: exprFunction, function: f}
}

func (p *parser) ifStatement(line int) statement {
	s := &ifStatement{}
	for more := true; more; more = p.accept("elseif") {
		s.conditions = append(s.conditions, p.expression())
		p.expect("then")
		s.bodies = append(s.bodies, p.block(nil))
	}
	if p.accept("else") {
		s.bodies = append(s.bodies, p.block(nil))
	}
	p.expectClosing("end", "if", line)
	return s
}

// repeatLoop parses a loop whose condition sees the locals of the body.
func (p *parser) repeatLoop(line int) statement {
	scope := p.scope()
	visible := len(scope.locals)
	scope.loops++
	body := p.statements()
	p.expectClosing("until", "repeat", line)
	condition := p.expression()
	scope.loops--
	scope.locals = scope.locals[:visible]
	return &repeatLoop{body, condition}
}

func (p *parser) forLoop(line int) statement {
	const hidden = 3 // a loop's internal variables count towards the limit
	name := p.expectName()
	if kind := p.token.kind; kind != "=" && kind != "," && kind != "in" {
		p.reject("'=' or 'in' expected")
	}
	var variables []*variable
	for range hidden {
		variables = p.declare(variables, "")
	}
	variables = p.declare(variables, name)
	if p.accept("=") {
		s := &numericFor{variable: variables[hidden], values: []*expr{p.expression()}}
		p.expect(",")
		s.values = append(s.values, p.expression())
		if p.accept(",") {
			s.values = append(s.values, p.expression())
		} else {
			s.values = append(s.values, p.constant(Int(1)))
		}
		p.expect("do")
		s.line = p.lastLine
		s.body = p.loopBody(variables, "for", line)
		return s
	}
	for p.accept(",") {
		variables = p.declare(variables, p.expectName())
	}
	p.expect("in")
	s := &genericFor{variables: variables[hidden:], line: p.token.line}
	s.values = p.expressions()
	p.expect("do")
	s.body = p.loopBody(variables, "for", line)
	return s
}
