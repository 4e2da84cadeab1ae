package coord

import "shoal/internal/wire"

// AwaitedRow returns the row of the waiting operation that a reply with this ID answers, so that the driver can load it
// before it passes the reply on. The key is valid until the machine is next called.
func (m *Machine) AwaitedRow(id uint64) (_ wire.Ref, ok bool) {
	p := m.ops.find(id)
	if p == nil {
		return wire.Ref{}, false
	}
	return p.op.Ref(), true
}
