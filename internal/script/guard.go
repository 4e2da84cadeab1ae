package script

import "shoal/internal/types"

// guard enforces a run's limits after each command. The interpreter cannot do that: it counts a command as a few steps
// however long it takes, and does not see the memory of what the script has written.
type guard struct {
	*Commands
	space     *types.Space
	maxMemory int64        // of space
	stop      func() error // may be nil
	err       error        // why the run must end
}

// Call runs a command, unless the run must end.
func (g *guard) Call(command [][]byte) types.Reply {
	if g.err == nil {
		if reply := g.Commands.Call(command); g.check() == nil {
			return reply
		}
	}
	return refuse(errText(g.err))
}

// check is the run's Run.Stop. Once it has returned an error, it always does.
func (g *guard) check() error {
	switch {
	case g.err != nil:
	case g.space.Memory() > g.maxMemory:
		g.err = errBytes
	case g.stop != nil:
		g.err = g.stop()
	}
	return g.err
}
