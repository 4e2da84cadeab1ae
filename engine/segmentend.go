package engine

import "slices"

// segmentEnd is the state at the moment the log moved past a segment: its last sequence, and snapshots of the replicas
// that changed since the previous end. It is kept until a checkpoint covers the segment.
type segmentEnd struct {
	segment uint32
	seq     uint64
	states  []endState
}

// endState is a snapshotRow.
type endState struct {
	name  []byte
	value interned
}

// noteEnd records the end of the newest full segment. No tick may be in progress.
func (s *checkpoints) noteEnd(segment uint32) {
	end := segmentEnd{segment: segment, seq: s.wal.Seq()}
	for p, rep := range s.replicas.all() {
		if rep.changed {
			row := snapshotRow(p, rep)
			end.states = append(end.states, endState{row.name, intern(row.value)})
			rep.changed = false
		}
	}
	s.ends = append(s.ends, end)
}

// endFor returns the newest segment up to through that has a recorded end, or else the oldest that has one. ok is false
// if no end is recorded. The segments that Open found share one end.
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

// takeEnds removes the ends up to segment through, which must have one. It returns that segment's last sequence and the
// snapshot, as of then, of every replica that had changed.
func (s *checkpoints) takeEnds(through uint32) (seq uint64, states []pair) {
	at := map[string]int{}
	var newest []endState
	for len(s.ends) > 0 && s.ends[0].segment <= through {
		end := &s.ends[0]
		for _, st := range end.states {
			if i, again := at[string(st.name)]; again {
				newest[i] = st
				continue
			}
			at[string(st.name)] = len(newest)
			newest = append(newest, st)
		}
		seq = end.seq
		s.ends = slices.Delete(s.ends, 0, 1)
	}
	for _, st := range newest {
		states = append(states, pair{st.name, st.value.bytes()})
	}
	return seq, states
}
