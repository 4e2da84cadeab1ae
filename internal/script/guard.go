package script

import "shoal/internal/types"

// guard is the Run.Stop of an Evaluator. It also limits the memory of what the script has written, which the
// interpreter does not see.
type guard struct {
	space     *types.Space
	maxMemory int64        // of space
	stop      func() error // may be nil
	err       error        // why the run must end
}

// check returns why the run must end, or nil. Once it has returned an error, it always does.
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
