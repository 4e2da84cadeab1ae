package resp

import (
	"sync"

	"shoal/internal/carve"
	"shoal/internal/wire"
)

// scriptMemory is what the operations for a pipeline's scripts are built in. Like their arguments, it is valid until
// the pipeline ends. An idle connection has none.
type scriptMemory struct {
	args  [1 << 10][]byte
	used  int // of args
	bytes carve.Bytes
	ops   []wire.Op
}

// maxKeptScriptOps bounds the operations that a scriptMemory keeps room for.
const maxKeptScriptOps = 256

var scriptMemories = sync.Pool{New: func() any { return new(scriptMemory) }}

// takeArgs returns an empty list with room for n arguments.
func (m *scriptMemory) takeArgs(n int) [][]byte {
	if n > len(m.args)-m.used {
		return make([][]byte, 0, n)
	}
	m.used += n
	return m.args[m.used-n : m.used-n : m.used]
}

// copyOps returns a copy that is valid until the next call.
func (m *scriptMemory) copyOps(ops []wire.Op) []wire.Op {
	clear(m.ops)
	m.ops = append(m.ops[:0], ops...)
	return m.ops
}

func (m *scriptMemory) release() {
	clear(m.args[:m.used])
	clear(m.ops)
	m.used, m.ops = 0, m.ops[:0]
	if cap(m.ops) > maxKeptScriptOps {
		m.ops = nil
	}
	scriptMemories.Put(m)
}
