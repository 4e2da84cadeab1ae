package resp

import (
	"encoding/json"
	"fmt"
	"math"

	"shoal/internal/timeline"
	"shoal/internal/types"
	"shoal/ring"
)

// Timelines collects what the members remember of their recent past.
type Timelines interface {
	// Collect returns one report for each member, in the order of their names. It may block.
	Collect(members []ring.Member, q timeline.Query) []timeline.Report
}

const defaultEvents = 100

var argNodeName = types.Argument{Name: "node", Kind: "string", Token: "NODE", Flags: optional}

// runRingHistory is RING HISTORY [NODE name] [SINCE unix-ms].
func runRingHistory(s *Server, c *Conn, args [][]byte, w *Writer) {
	since := &numberOption{"SINCE", 0, 0, math.MaxInt64}
	if members, ok := parseTimelineOptions(c, args, since, w); ok {
		writeTimelines(s, members, timeline.Query{SamplesAfter: &since.value}, w)
	}
}

// runRingEvents is RING EVENTS [NODE name] [COUNT count].
func runRingEvents(s *Server, c *Conn, args [][]byte, w *Writer) {
	count := &numberOption{"COUNT", defaultEvents, 1, timeline.MaxEvents}
	if members, ok := parseTimelineOptions(c, args, count, w); ok {
		writeTimelines(s, members, timeline.Query{Events: int(count.value)}, w)
	}
}

// parseTimelineOptions reads NODE and one other option, and returns the members to ask. It writes any error.
func parseTimelineOptions(c *Conn, args [][]byte, number *numberOption, w *Writer) (_ []ring.Member, ok bool) {
	m := c.backend.Ring()
	members := m.Members
	for rest := args[2:]; len(rest) > 0; rest = rest[2:] {
		switch {
		case len(rest) > 1 && types.Is(rest[0], "node"):
			node, err := memberNamed(m, rest[1])
			if err != nil {
				writeOutcome(w, err)
				return nil, false
			}
			members = []ring.Member{node}
		case len(rest) > 1 && folded(rest[0]) == folded([]byte(number.name)):
			if errText := parseNumberOptions(rest[:2], number); errText != "" {
				w.Error(errText)
				return nil, false
			}
		default:
			writeOutcome(w, fmt.Errorf("the options are NODE with a name and %s with a number", number.name))
			return nil, false
		}
	}
	return members, true
}

func writeTimelines(s *Server, members []ring.Member, q timeline.Query, w *Writer) {
	if s.opts.Timelines == nil {
		w.Error("ERR this server keeps no history and no events")
		return
	}
	raw, err := json.Marshal(struct {
		Nodes []timeline.Report `json:"nodes"`
	}{s.opts.Timelines.Collect(members, q)})
	writeOperatorReply(w, string(raw), err)
}
