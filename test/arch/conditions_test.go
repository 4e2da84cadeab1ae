package arch

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// checkConditions allows only two things before a condition: a declaration, and an assignment whose result it tests. A
// reader who skims takes anything else for a part of the test.
func checkConditions(h *house) (broken []string) {
	for _, p := range h.packages {
		for _, f := range p.files {
			ast.Inspect(f.syntax, func(n ast.Node) bool {
				if first, tested := conditionOf(n); first != nil && isHidden(first, tested) {
					broken = append(broken, h.at(n, "write the statement on its own line"))
				}
				return true
			})
		}
	}
	return broken
}

// conditionOf returns the statement with which an if or a switch begins, or nil, and the expressions that it tests.
func conditionOf(n ast.Node) (first ast.Stmt, tested []ast.Expr) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init, []ast.Expr{n.Cond}
	case *ast.SwitchStmt:
		if n.Tag != nil {
			return n.Init, []ast.Expr{n.Tag}
		}
		for _, clause := range n.Body.List {
			tested = append(tested, clause.(*ast.CaseClause).List...)
		}
		return n.Init, tested
	}
	return nil, nil
}

func isHidden(first ast.Stmt, tested []ast.Expr) bool {
	assignment, ok := first.(*ast.AssignStmt)
	switch {
	case !ok:
		return true
	case assignment.Tok == token.ASSIGN:
		return !slices.ContainsFunc(assignment.Lhs, func(target ast.Expr) bool { return mentions(tested, target) })
	}
	return assignment.Tok != token.DEFINE
}

func mentions(expressions []ast.Expr, wanted ast.Expr) bool {
	for _, x := range expressions {
		for n := range ast.Preorder(x) {
			if part, ok := n.(ast.Expr); ok && types.ExprString(part) == types.ExprString(wanted) {
				return true
			}
		}
	}
	return false
}
