package script

import (
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

// The interpreter's own instructions for these can allocate without bound, or take as long as a table has room, before
// the next instruction is counted. So a program's tree is rewritten: they become calls of functions of this package,
// which count first. The functions are locals around the program, under names that no program can write.
//
//	a .. b .. c      concat(a, b, c)
//	#x               length(x)
//	{a, x = b, [k] = v}  table(1, {a, x = b}, k, v)
//	{a, f()}         spread(table(1, {a}), 1, f())
//	t[k] = v         store(t, k, v)
//	function ... end made(function ... end), or made() before the statement where the name must be known inside
const (
	nameConcat = "\x00concat"
	nameLength = "\x00length"
	nameTable  = "\x00table"
	nameSpread = "\x00spread"
	nameStore  = "\x00store"
	nameMade   = "\x00made"
)

// helpers are the names, in the order in which a program gets the functions.
var helpers = []string{nameConcat, nameLength, nameTable, nameSpread, nameStore, nameMade}

const (
	maxDepth     = 1000    // of a tree: compiling recurses
	maxConstants = 1 << 12 // different ones of a function: compiling looks through all of them for each
	maxOperands  = 40      // of one call of concat: they are registers
)

// refusal is why a program is not taken, which ends the walk.
type refusal struct {
	line int
	why  string
}

func (r refusal) Error() string { return strconv.Itoa(r.line) + ": " + r.why }

// rewriter walks a tree once.
type rewriter struct {
	depth     int
	constants map[string]bool // of the function at hand
	varargs   bool            // the function at hand uses "..."
	line      int             // of the statement at hand
}

// program makes the function whose call answers the program.
func program(stmts []ast.Stmt) (wrapped []ast.Stmt, err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case refusal:
			err = r
		default:
			panic(r)
		}
	}()
	body := &ast.FunctionExpr{ParList: &ast.ParList{}, Stmts: stmts}
	line, last := 1, 1
	if len(stmts) > 0 {
		last = max(1, stmts[len(stmts)-1].LastLine())
	}
	body.SetLine(line)
	body.SetLastLine(last)
	r := rewriter{}
	body.ParList.HasVargs = r.function(body)
	take := &ast.LocalAssignStmt{Names: helpers, Exprs: []ast.Expr{&ast.Comma3Expr{}}}
	answer := &ast.ReturnStmt{Exprs: []ast.Expr{body}}
	for _, n := range []ast.PositionHolder{take, take.Exprs[0], answer} {
		n.SetLine(line)
		n.SetLastLine(last)
	}
	return []ast.Stmt{take, answer}, nil
}

func (r *rewriter) refuse(why string) { panic(refusal{r.line, why}) }

func (r *rewriter) enter() {
	if r.depth++; r.depth > maxDepth {
		r.refuse("chunk has too many syntax levels")
	}
}

func (r *rewriter) constant(s string) {
	if r.constants[s] = true; len(r.constants) > maxConstants {
		r.refuse("constant table overflow")
	}
}

func (r *rewriter) function(f *ast.FunctionExpr) (varargs bool) {
	outer := *r
	r.constants, r.varargs = map[string]bool{}, false
	f.Stmts = r.block(f.Stmts)
	varargs = r.varargs
	r.constants, r.varargs = outer.constants, outer.varargs
	return varargs
}

func (r *rewriter) block(stmts []ast.Stmt) []ast.Stmt {
	r.enter()
	done := make([]ast.Stmt, 0, len(stmts))
	for _, s := range stmts {
		if names(s) {
			count := &ast.FuncCallStmt{Expr: call(nameMade, s)}
			place(count, s)
			done = append(done, count)
		}
		done = append(done, r.stmt(s))
	}
	r.depth--
	return done
}

// names reports whether the statement makes a function that knows itself by name.
func names(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.FuncDefStmt:
		return true
	case *ast.LocalAssignStmt:
		return ownFunction(s) != nil
	}
	return false
}

func ownFunction(s *ast.LocalAssignStmt) *ast.FunctionExpr {
	if len(s.Names) != 1 || len(s.Exprs) != 1 {
		return nil
	}
	f, _ := s.Exprs[0].(*ast.FunctionExpr)
	return f
}

func (r *rewriter) stmt(s ast.Stmt) ast.Stmt {
	r.line = s.Line()
	r.enter()
	defer func() { r.depth-- }()
	switch s := s.(type) {
	case *ast.AssignStmt:
		r.exprs(s.Rhs)
		return r.assign(s)
	case *ast.LocalAssignStmt:
		if f := ownFunction(s); f != nil {
			r.function(f)
			return s
		}
		r.exprs(s.Exprs)
	case *ast.FuncCallStmt:
		s.Expr = r.expr(s.Expr)
	case *ast.DoBlockStmt:
		s.Stmts = r.block(s.Stmts)
	case *ast.WhileStmt:
		s.Condition, s.Stmts = r.expr(s.Condition), r.block(s.Stmts)
	case *ast.RepeatStmt:
		s.Condition, s.Stmts = r.expr(s.Condition), r.block(s.Stmts)
	case *ast.IfStmt:
		s.Condition, s.Then, s.Else = r.expr(s.Condition), r.block(s.Then), r.block(s.Else)
	case *ast.NumberForStmt:
		s.Init, s.Limit, s.Step, s.Stmts = r.expr(s.Init), r.expr(s.Limit), r.expr(s.Step), r.block(s.Stmts)
	case *ast.GenericForStmt:
		r.exprs(s.Exprs)
		s.Stmts = r.block(s.Stmts)
	case *ast.FuncDefStmt:
		if s.Name.Func != nil {
			s.Name.Func = r.expr(s.Name.Func)
		} else {
			s.Name.Receiver = r.expr(s.Name.Receiver)
			r.constant(s.Name.Method)
		}
		r.function(s.Func)
	case *ast.ReturnStmt:
		r.exprs(s.Exprs)
	case *ast.GotoStmt:
		r.refuse("'=' expected near '" + s.Label + "'") // of a later Lua
	case *ast.LabelStmt:
		r.refuse("unexpected symbol near ':'")
	}
	return s
}

// assign turns writes to tables into calls. Where there are several targets every value is there before the first is
// written.
func (r *rewriter) assign(s *ast.AssignStmt) ast.Stmt {
	if len(s.Lhs) == 1 && len(s.Rhs) == 1 {
		target, ok := s.Lhs[0].(*ast.AttrGetExpr)
		if !ok {
			s.Lhs[0] = r.expr(s.Lhs[0])
			return s
		}
		return r.store(target, s.Rhs[0], s)
	}
	names := make([]string, len(s.Lhs))
	var objects []string // the tables and keys, which are looked at before anything is written
	var looked []ast.Expr
	stores := []ast.Stmt{}
	for i, lhs := range s.Lhs {
		names[i] = "\x00value" + strconv.Itoa(i)
		value := named(names[i], s)
		target, ok := lhs.(*ast.AttrGetExpr)
		if !ok {
			plain := &ast.AssignStmt{Lhs: []ast.Expr{r.expr(lhs)}, Rhs: []ast.Expr{value}}
			place(plain, s)
			stores = append(stores, plain)
			continue
		}
		object, key := "\x00object"+strconv.Itoa(i), "\x00key"+strconv.Itoa(i)
		objects, looked = append(objects, object, key), append(looked, r.expr(target.Object), r.expr(target.Key))
		to := &ast.AttrGetExpr{Object: named(object, s), Key: named(key, s)}
		place(to, s)
		stores = append(stores, r.store(to, value, s))
	}
	block := &ast.DoBlockStmt{}
	if len(objects) > 0 {
		look := &ast.LocalAssignStmt{Names: objects, Exprs: looked}
		place(look, s)
		block.Stmts = append(block.Stmts, look)
	}
	values := &ast.LocalAssignStmt{Names: names, Exprs: s.Rhs}
	place(values, s)
	block.Stmts = append(append(block.Stmts, values), stores...)
	place(block, s)
	return block
}

func (r *rewriter) store(to *ast.AttrGetExpr, value ast.Expr, at ast.PositionHolder) ast.Stmt {
	one(value)
	s := &ast.FuncCallStmt{Expr: call(nameStore, at, r.expr(to.Object), r.expr(to.Key), value)}
	place(s, at)
	return s
}

func (r *rewriter) exprs(list []ast.Expr) {
	for i := range list {
		list[i] = r.expr(list[i])
	}
}

func (r *rewriter) expr(e ast.Expr) ast.Expr {
	if e == nil {
		return nil
	}
	r.enter()
	defer func() { r.depth-- }()
	switch e := e.(type) {
	case *ast.NumberExpr:
		if n, ok := parseNumber(e.Value); ok {
			e.Value = formatNumber(n, 17) // "010" is ten, which the interpreter's compiler takes for eight
		}
		r.constant(e.Value)
	case *ast.StringExpr:
		r.constant(e.Value)
	case *ast.IdentExpr:
		r.constant(e.Value)
	case *ast.AttrGetExpr:
		e.Object, e.Key = r.expr(e.Object), r.expr(e.Key)
	case *ast.TableExpr:
		for _, f := range e.Fields {
			f.Key, f.Value = r.expr(f.Key), r.expr(f.Value)
		}
		return r.table(e)
	case *ast.FuncCallExpr:
		e.Func, e.Receiver = r.expr(e.Func), r.expr(e.Receiver)
		r.constant(e.Method)
		r.exprs(e.Args)
	case *ast.LogicalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.ArithmeticOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.UnaryMinusOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryLenOpExpr:
		x := r.expr(e.Expr)
		one(x)
		return call(nameLength, e, x)
	case *ast.StringConcatOpExpr:
		return r.concat(e)
	case *ast.Comma3Expr:
		r.varargs = true
	case *ast.FunctionExpr:
		r.function(e)
		return call(nameMade, e, e)
	}
	return e
}

// concat makes one call of a chain, which is a tree that leans to the right.
func (r *rewriter) concat(e *ast.StringConcatOpExpr) ast.Expr {
	var operands []ast.Expr
	var last ast.Expr = e
	for {
		next, ok := last.(*ast.StringConcatOpExpr)
		if !ok || len(operands) == maxOperands {
			break
		}
		x := r.expr(next.Lhs)
		one(x)
		operands, last = append(operands, x), next.Rhs
	}
	last = r.expr(last)
	one(last)
	return call(nameConcat, e, append(operands, last)...)
}

// table makes a table by calls: what its length is must be known afterwards, and a key that is computed may be any
// number.
func (r *rewriter) table(e *ast.TableExpr) ast.Expr {
	var tail ast.Expr
	if n := len(e.Fields); n > 0 && e.Fields[n-1].Key == nil && many(e.Fields[n-1].Value) {
		tail, e.Fields = e.Fields[n-1].Value, e.Fields[:n-1]
	}
	var computed []ast.Expr
	if n := len(e.Fields); tail != nil && n > 0 {
		one(e.Fields[n-1].Value) // it was not the last
	}
	fields, list := e.Fields, 0
	e.Fields = nil
	for _, f := range fields {
		_, named := f.Key.(*ast.StringExpr)
		if f.Key == nil {
			list++
		} else if !named {
			one(f.Key)
			one(f.Value)
			computed = append(computed, f.Key, f.Value)
			continue
		}
		e.Fields = append(e.Fields, f)
	}
	var made ast.Expr = e
	if len(e.Fields) == 0 {
		made = &ast.NilExpr{}
		place(made, e)
	}
	first := computed[:min(len(computed), maxOperands)]
	made = call(nameTable, e, append([]ast.Expr{number(list, e), made}, first...)...)
	for rest := computed[len(first):]; len(rest) > 0; rest = rest[min(len(rest), maxOperands):] {
		made = call(nameTable, e, append([]ast.Expr{number(list, e), made}, rest[:min(len(rest), maxOperands)]...)...)
	}
	if tail != nil {
		made = call(nameSpread, e, made, number(list, e), tail)
	}
	return made
}

// many reports whether an expression may stand for several values.
func many(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		return !e.AdjustRet
	case *ast.Comma3Expr:
		return !e.AdjustRet
	}
	return false
}

func number(n int, at ast.PositionHolder) ast.Expr {
	e := &ast.NumberExpr{Value: strconv.Itoa(n)}
	place(e, at)
	return e
}

// one makes a call, or "...", stand for its first value.
func one(e ast.Expr) {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		e.AdjustRet = true
	case *ast.Comma3Expr:
		e.AdjustRet = true
	}
}

func named(name string, at ast.PositionHolder) ast.Expr {
	e := &ast.IdentExpr{Value: name}
	place(e, at)
	return e
}

func call(name string, at ast.PositionHolder, args ...ast.Expr) *ast.FuncCallExpr {
	e := &ast.FuncCallExpr{Func: named(name, at), Args: args, AdjustRet: true}
	place(e, at)
	return e
}

func place(n, at ast.PositionHolder) {
	n.SetLine(at.Line())
	n.SetLastLine(at.LastLine())
}
