package node

// groupCommit tells whether it is worth to wait for others to join a tick: giving way costs a wake-up of another
// thread, which a client that is alone would pay for nothing. It is worth it while recent ticks had more than one part;
// now and then a tick waits to find out.
type groupCommit struct {
	joins  int // of this tick
	recent int // ticks for which there is hope
	ticks  int
}

const (
	groupLasts = 8  // ticks
	groupProbe = 16 // one tick in so many waits anyway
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
