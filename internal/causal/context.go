package causal

import "slices"

// Context is the causal context of a client: what it has seen of a key. It consists of a vector, and individual dots
// that the vector could not cover without claiming more than was seen. The zero Context has seen nothing.
type Context struct {
	Vector Vector
	Dots   []Dot // sorted, none covered by Vector
}

// ContextWithLastDots returns a context that covers the same dots as v, but has each actor's last one as a single dot.
func ContextWithLastDots(v Vector) Context {
	last := v.Dots()
	x := Context{Vector: slices.Clone(v[:len(v)-len(last)]), Dots: slices.Clone(last)}
	for _, d := range last {
		if d.Seq > 1 {
			x.Vector = append(x.Vector, Dot{d.Actor, d.Seq - 1})
		}
	}
	return x
}

// Covers reports whether the client had seen the dot.
func (x Context) Covers(d Dot) bool { return x.Vector.Covers(d) || slices.Contains(x.Dots, d) }

// With returns the context extended by exactly the dot d.
func (x Context) With(d Dot) Context {
	if x.Covers(d) {
		return x
	}
	i, _ := slices.BinarySearchFunc(x.Dots, d, Dot.Compare)
	return Context{Vector: x.Vector, Dots: slices.Insert(slices.Clone(x.Dots), i, d)}
}
