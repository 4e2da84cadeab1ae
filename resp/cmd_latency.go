package resp

import (
	"fmt"
	"strings"

	"shoal/internal/types"
)

func latencyCommands() []*Command {
	const f = FlagAdmin | FlagNoscript | FlagLoading | FlagStale
	return []*Command{
		{Name: "monitor", Arity: 1, Flags: f, Run: runMonitor},
		{Name: "slowlog", Arity: -2, Subcommands: []*Command{
			{Name: "get", Arity: -2, Flags: FlagAdmin | FlagLoading | FlagStale, Run: runSlowLog},
			{Name: "len", Arity: 2, Flags: FlagAdmin | FlagLoading | FlagStale, Run: runSlowLog},
			{Name: "reset", Arity: 2, Flags: FlagAdmin | FlagLoading | FlagStale, Run: runSlowLog},
		}},
		{Name: "latency", Arity: -2, Subcommands: []*Command{
			{Name: "latest", Arity: 2, Flags: f, Run: runLatencyLatest},
			{Name: "history", Arity: 3, Flags: f, Run: runLatencyHistory},
			{Name: "reset", Arity: -2, Flags: f, Run: runLatencyReset},
			{Name: "histogram", Arity: -2, Flags: f, Run: runLatencyHistogram},
			{Name: "doctor", Arity: 2, Flags: f, Run: runLatencyDoctor},
			{Name: "graph", Arity: 3, Flags: f, Run: runLatencyGraph},
		}},
	}
}

func runLatencyLatest(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	names := s.timer.latency.names()
	w.Array(len(names))
	for _, name := range names {
		worst, samples := s.timer.latency.of(name)
		last := latencySample{}
		if len(samples) > 0 {
			last = samples[len(samples)-1]
		}
		w.Array(4)
		w.BulkString(name)
		w.Int(last.unix)
		w.Int(last.ms)
		w.Int(worst)
	}
}

func runLatencyHistory(s *Server, _ *Conn, args [][]byte, w *Writer) {
	_, samples := s.timer.latency.of(string(args[2]))
	w.Array(len(samples))
	for _, x := range samples {
		w.Array(2)
		w.Int(x.unix)
		w.Int(x.ms)
	}
}

func runLatencyReset(s *Server, _ *Conn, args [][]byte, w *Writer) {
	var names []string
	for _, arg := range args[2:] {
		names = append(names, string(arg))
	}
	w.Int(s.timer.latency.forget(names))
}

// runLatencyHistogram is LATENCY HISTOGRAM [command ...]: for each command that was called, how many calls took up to
// 1, 2, 4, 8 ... µs.
func runLatencyHistogram(s *Server, _ *Conn, args [][]byte, w *Writer) {
	var found []*Command
	s.Commands().each(func(cmd *Command) {
		t := cmd.Stats().times.Load()
		if t == nil || t.count() == 0 {
			return
		}
		wanted := len(args) == 2
		for _, arg := range args[2:] {
			wanted = wanted || types.Is(arg, cmd.FullName()) || cmd.parent != nil && types.Is(arg, cmd.parent.Name)
		}
		if wanted {
			found = append(found, cmd)
		}
	})
	w.Map(len(found))
	for _, cmd := range found {
		t := cmd.Stats().times.Load()
		var ends, counts []int64
		sum := int64(0)
		for i := range t.classes {
			sum += t.classes[i].Load()
			if end := classEnd(i) + 1; sum > 0 && end&(end-1) == 0 &&
				(len(counts) == 0 || counts[len(counts)-1] < sum) {
				ends, counts = append(ends, end), append(counts, sum)
			}
		}
		w.BulkString(cmd.FullName())
		w.Map(2)
		w.BulkString("calls")
		w.Int(sum)
		w.BulkString("histogram_usec")
		w.Map(len(ends))
		for i := range ends {
			w.Int(ends[i])
			w.Int(counts[i])
		}
	}
}

func runLatencyGraph(s *Server, _ *Conn, args [][]byte, w *Writer) {
	event := string(clip(args[2], maxErrorArg))
	worst, samples := s.timer.latency.of(event)
	if len(samples) == 0 {
		w.Error("ERR No samples available for event '" + event + "'")
		return
	}
	w.Verbatim("txt", latencyGraph(event, worst, samples, s.Now()))
}

func runLatencyDoctor(s *Server, c *Conn, _ [][]byte, w *Writer) {
	var b strings.Builder
	switch limit, names := c.settings.LatencyThreshold.Load(), s.timer.latency.names(); {
	case limit == 0:
		b.WriteString("Latency monitoring is disabled. Set the threshold in ms, for instance: CONFIG SET " +
			"latency-monitor-threshold 100\n")
	case len(names) == 0:
		fmt.Fprintf(&b, "No command took %d ms or more.\n", limit)
	default:
		for _, name := range names {
			worst, samples := s.timer.latency.of(name)
			fmt.Fprintf(&b,
				"%s: at least %d ms in %d separate seconds since the last reset, %d ms at worst. SLOWLOG GET lists "+
					"the calls.\n", name, limit, len(samples), worst)
		}
	}
	w.Verbatim("txt", b.String())
}
