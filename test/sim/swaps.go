package sim

import (
	"shoal/internal/types"
	"shoal/internal/wire"
)

// swaps is the workload of compare-and-swap. Each client reads a key, and then replaces or deletes the value that it
// has read with SET IFEQ or DELEX IFEQ, or creates the key with MSETEX NX. All values are unique. It checks that:
//   - at most one client is told that it replaced or deleted a value;
//   - a comparison that failed has written nothing;
//   - the rival of a winner is stored nowhere, unless another owner accepted it in its vote.
type swaps struct {
	w         *World
	read      []*string             // by client: the value that it has read and not used; "" for none
	compared  map[*operation]string // the value that each swap expects
	winners   map[string]*operation // by the value that they replaced
	uncertain []*operation
}

const swappedKey = "swapped"

func startSwaps(w *World) workload {
	w.keys = []string{swappedKey}
	return &swaps{
		w: w, read: make([]*string, w.cfg.clients), compared: map[*operation]string{}, winners: map[string]*operation{},
	}
}

func (s *swaps) draw(c *client) []*operation {
	w, old := s.w, s.read[c.index]
	s.read[c.index] = nil
	var op *operation
	switch {
	case old == nil:
		return []*operation{w.newCommand("get", swappedKey)}
	case *old == "":
		op = w.newCommand("msetex", "1", swappedKey, w.nextValue(), "nx")
		op.token = op.value // the oracle expects that it may be withdrawn
		return []*operation{op}
	case w.rand.percent(20):
		op = w.newCommand("delex", swappedKey, "ifeq", *old)
	default:
		op = w.newCommand("set", swappedKey, w.nextValue(), "ifeq", *old)
	}
	s.compared[op] = *old
	return []*operation{op}
}

func (s *swaps) ended(op *operation) {
	w := s.w
	switch old, swap := s.compared[op]; {
	case op.status == wire.Failed:
		w.fail("swap failed: op %d is answered %s", op.id, op.result.Err)
	case op.code == opGet && op.status == wire.OK && op.client != nil:
		s.read[op.client.index] = new(string(op.result.Value))
	case !swap:
	case op.status == wire.Uncertain:
		s.uncertain = append(s.uncertain, op)
	case op.status != wire.OK || op.result.Form != types.OK && op.result.Int == 0:
		if len(op.facts) > 0 {
			w.fail("refused and written: swap op %d wrote %s", op.id, w.oracle.name(op.facts[0].dot))
		}
	case s.winners[old] != nil:
		w.fail("two winners: op %d and op %d both replaced %s", s.winners[old].id, op.id, old)
	default:
		s.winners[old] = op
		w.stats.commits++
	}
}

func (s *swaps) settled() {
	for _, loser := range s.uncertain {
		winner := s.winners[s.compared[loser]]
		if winner != nil && len(loser.facts) > 0 && loser.facts[0].stored && !loser.facts[0].accepted {
			s.w.fail("loser stored: no other owner accepted op %d, a rival of op %d", loser.id, winner.id)
		}
	}
}

// shapeSwaps is shapeScripts with sloppy quorums too, because a compare-and-swap never does without its majority.
func shapeSwaps(c *Config, r *random) bool {
	shapeScripts(c, r)
	return !c.fulls && c.moves == 0
}
