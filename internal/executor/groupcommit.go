package executor

// groupCommit decides whether a tick should yield so that others can join it. Yielding wakes another thread, which a
// lone client would pay for in vain. It pays while recent ticks had several parts, and an occasional tick yields to
// find out.
type groupCommit struct {
	joins  int // of this tick
	recent int // remaining ticks that yield
	ticks  int
}

const (
	groupLasts = 8  // ticks
	groupProbe = 16 // one tick in this many yields anyway
)

func (g *groupCommit) expected() bool {
	g.ticks++
	return g.recent > 0 || g.ticks%groupProbe == 0
}

func (g *groupCommit) ended() {
	if g.joins > 1 {
		g.recent = groupLasts
	} else if g.recent > 0 {
		g.recent--
	}
	g.joins = 0
}
