package sim

import (
	"strings"

	"shoal/internal/wire"
)

// In some worlds every third written value is large. Its frame takes longer than an operation's deadline, is overtaken
// by small frames, and is lost if its connection ends meanwhile.
const (
	bulkValue = 1500 // bytes
	bulkFree  = 500  // and a frame of more is large
)

// bulkTravel allows a large value twice the time that its frame takes at most.
var bulkTravel = wire.Travel{Free: bulkFree, PerMs: 1}

func (c *Config) shapeBulk(r *random) { c.bulk = r.percent(12) }

func (c *Config) travel() wire.Travel {
	if c.waits {
		return wire.UsualTravel
	}
	if !c.bulk || bug(SizeIgnored) {
		return wire.Travel{}
	}
	return bulkTravel
}

// frameBytes bounds a frame of more than one item.
func (c *Config) frameBytes() int {
	if c.bulk {
		return bulkFree
	}
	return 1 << 14
}

// large reports whether a frame travels in pieces.
func (c *Config) large(frame []byte) bool { return c.bulk && len(frame) > bulkFree }

// travels returns the transit time of a frame's pieces, in ms.
func (w *World) travels(frame []byte) int64 {
	if !w.cfg.large(frame) {
		return 0
	}
	return int64(w.rand.between(0, bulkValue*4/5))
}

// padded returns the value of an operation, which is large for every third one.
func (w *World) padded(op *operation) string {
	if w.cfg.bulk && op.id%3 == 0 && (op.code == opSet || op.code == opVSet) {
		return op.value + strings.Repeat(" ", bulkValue)
	}
	return op.value
}
