package sim

import (
	"slices"

	"shoal/internal/wire"
)

// model is a model of Redis. It predicts the replies to one client per key in a world without faults (G4).
type model struct {
	w    *World
	live map[string][]*fact // in the order in which they were written

	numbers   map[string]int64 // where keys are
	reference *reference       // nil: there are contexts
}

func newModel(w *World) *model {
	m := &model{w: w, live: map[string][]*fact{}, numbers: map[string]int64{}}
	if w.cfg.anything || w.cfg.elements {
		m.reference = newReference(w.cfg.firstLevel(0))
	}
	return m
}

// ended checks that, without faults, a client that waits for its replies sees Redis's behavior through any node: no
// error, the last value set, and one version. With VSET it sees exactly the siblings that its contexts left.
func (m *model) ended(op *operation) {
	r, was := &op.result, m.live[op.key]
	if m.reference != nil && op.status == wire.Failed {
		m.refer(op) // arguments that a command refuses
		return
	}
	if op.status != wire.OK {
		m.w.fail("error without a fault: op %d %s was answered with status %d %s",
			op.id, codeName(op.code), op.status, r.Err)
		return
	}
	if m.w.cfg.counts {
		m.counts(op)
		return
	}
	if m.reference != nil && op.code.Keyed() {
		m.refer(op)
	}
	if op.any || op.collection != nil {
		m.live[op.key] = m.left(op, was)
		return
	}
	switch op.code {
	case opGet:
		if m.reference != nil {
			break // it has looked at it
		}
		if r.Found() != (len(was) > 0) || r.Found() && string(r.Value) != was[len(was)-1].value {
			m.w.fail("not Redis: GET op %d of %s answers %v %q, live are %s",
				op.id, op.key, r.Found(), r.Value, m.names(was))
		}
	case opVGet:
		same := len(op.siblings) == len(was)
		for i := range op.siblings {
			same = same && slices.ContainsFunc(was, func(f *fact) bool { return f.dot == op.siblings[i].Dot })
		}
		if !same {
			m.w.fail("not Redis: VGET op %d of %s lists %d values, live are %s",
				op.id, op.key, len(op.siblings), m.names(was))
		}
	case wire.OpFlush:
		for _, key := range m.w.keys {
			if m.w.partition(key) == op.partition {
				m.live[key] = nil
				if m.reference != nil {
					delete(m.reference.rows, key)
				}
			}
		}
	case opSet:
		values := op.values()
		m.live[op.key] = values[len(values)-1:]
	case opDel:
		m.count(op, min(1, len(was)))
		m.live[op.key] = nil
	default:
		m.context(op, was)
	}
}

// left returns the versions that are live after a write, old and new.
func (m *model) left(op *operation, was []*fact) (left []*fact) {
	for _, x := range was {
		if !slices.ContainsFunc(op.facts, func(f *fact) bool { return f.seen.has(x.n) }) {
			left = append(left, x)
		}
	}
	for _, f := range op.facts {
		if !f.gone() {
			left = append(left, f)
		}
	}
	return left
}

func (m *model) context(op *operation, was []*fact) {
	left := m.left(op, was)
	switch op.code {
	case opVDel:
		m.count(op, len(was)-len(left))
	case opExpire:
		m.count(op, min(1, len(was)))
	}
	m.live[op.key] = left
}

func (m *model) count(op *operation, want int) {
	if op.result.Int != int64(want) {
		m.w.fail("not Redis: %s op %d of %s answers %d instead of %d",
			codeName(op.code), op.id, op.key, op.result.Int, want)
	}
}

func (m *model) names(list []*fact) (out string) {
	for _, f := range list {
		out += m.w.oracle.name(f.dot) + "=" + f.value + " "
	}
	return out
}
