package engine

// segmentEnd is how things stood when the log went on from a segment: its last sequence, and those replicas, as they
// are kept in Pebble, that had changed since the end before. The ends of the segments that no checkpoint has taken yet
// are kept.
type segmentEnd struct {
	segment uint32
	seq     uint64
	states  []pair
}

// noteEnd notes the end of a segment, the newest full one. No tick may be under way.
func (s *checkpoints) noteEnd(segment uint32) {
	end := segmentEnd{segment: segment, seq: s.wal.Seq()}
	for p, rep := range s.replicas.all() {
		if rep.changed {
			end.states = append(end.states, snapshotRow(p, rep))
			rep.changed = false
		}
	}
	s.ends = append(s.ends, end)
}

// endFor is the newest end up to a segment, the oldest one if none is. ok is false when there is none. The segments
// that Open found have one end together.
func (s *checkpoints) endFor(through uint32) (segment uint32, ok bool) {
	if len(s.ends) == 0 {
		return 0, false
	}
	best := 0
	for i := range s.ends {
		if s.ends[i].segment <= through {
			best = i
		}
	}
	return s.ends[best].segment, true
}

// takeEnds gives up the ends of the segments up to one that has an end, and returns its sequence and every replica that
// had changed by then, as it was there.
func (s *checkpoints) takeEnds(through uint32) (seq uint64, states []pair) {
	at := map[string]int{}
	for len(s.ends) > 0 && s.ends[0].segment <= through {
		end := &s.ends[0]
		for _, st := range end.states {
			if i, again := at[string(st.name)]; again {
				states[i] = st
				continue
			}
			at[string(st.name)] = len(states)
			states = append(states, st)
		}
		seq = end.seq
		s.ends = s.ends[1:]
	}
	return seq, states
}
