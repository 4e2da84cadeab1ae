package lua

import "math"

// branch generates code that jumps if the truth of an expression is the given one, and otherwise continues. It appends
// the jumps to a list, for the caller to land.
func (g *generator) branch(e *expr, when bool, jumps []int) []int {
	g.descend(e)
	free := g.free
	switch {
	case e.kind == exprConstant:
		if e.isNumeral() && when {
			g.constant(e.value) // Lua loads it, which can decide the sign of the function's zero
		}
		if e.value.Truthy() == when {
			jumps = append(jumps, g.jump())
		}
	case e.kind == exprNot:
		jumps = g.branch(e.left, !when, jumps)
	case e.kind == exprAnd && !when, e.kind == exprOr && when: // either operand decides
		jumps = g.branch(e.right, when, g.branch(e.left, when, jumps))
	case e.kind == exprAnd, e.kind == exprOr:
		skips := g.branch(e.left, !when, nil)
		jumps = g.branch(e.right, when, jumps)
		g.land(skips...)
	case e.kind >= exprEqual:
		jumps = append(jumps, g.compare(e, when))
	default:
		jumps = append(jumps, g.emit(opTest, g.operand(e), 0, flag(when), 0))
	}
	g.free = free
	g.depth--
	return jumps
}

// compare generates the conditional jump for a comparison.
func (g *generator) compare(e *expr, when bool) int {
	kind := e.kind
	if kind == exprNotEqual {
		kind, when = exprEqual, !when
	}
	a := g.operand(e.left)
	if e.right.isNumeral() || kind == exprEqual && e.right.kind == exprConstant {
		if k := g.constant(e.right.value); k <= math.MaxUint8 {
			op := opEqualK
			if kind != exprEqual {
				op = opLessK + opcode(kind-exprLess)
			}
			g.at = e.position
			return g.emit(op, a, k, flag(when), 0)
		}
	}
	b := g.operand(e.right)
	if kind == exprGreater || kind == exprGreaterEqual {
		a, b = b, a
	}
	op := opLessEqual
	switch kind {
	case exprEqual:
		op = opEqual
	case exprLess, exprGreater:
		op = opLess
	}
	g.at = e.position
	return g.emit(op, a, b, flag(when), 0)
}
