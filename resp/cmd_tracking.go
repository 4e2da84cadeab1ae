package resp

import (
	"slices"
	"strings"

	"shoal/internal/types"
)

func trackingCommands() []*Command {
	const own = FlagNoscript | FlagLoading | FlagStale
	return []*Command{
		{Name: "tracking", Arity: -3, Flags: own, Run: runClientTracking, leavesLoop: true},
		{Name: "caching", Arity: 3, Flags: own, Run: runClientCaching, leavesLoop: true},
		{Name: "trackinginfo", Arity: 2, Flags: own, Run: runClientTrackingInfo, leavesLoop: true},
		{Name: "getredir", Arity: 2, Flags: own, leavesLoop: true,
			Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) { w.Int(c.tracker.Load().redirectID()) }},
	}
}

// runClientTracking is CLIENT TRACKING ON | OFF [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP].
func runClientTracking(s *Server, c *Conn, args [][]byte, w *Writer) {
	t, errText := parseTracking(s, c, args[3:])
	switch {
	case errText != "":
	case types.Is(args[2], "off"):
		s.tracking.set(c, nil)
	case types.Is(args[2], "on"):
		errText = t.extend(c.tracker.Load())
		if errText == "" && !c.reserveMore(&c.memory.prefixes, t.prefixMemory()-c.memory.prefixes) {
			errText = errClientMemory
		}
		if errText == "" {
			s.tracking.set(c, t)
		}
	default:
		errText = errSyntax
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	w.OK()
}

func parseTracking(s *Server, c *Conn, args [][]byte) (t *tracker, errText string) {
	t = new(tracker)
	for i := 0; i < len(args); i++ {
		more := i+1 < len(args)
		switch arg := args[i]; {
		case types.Is(arg, "redirect") && more:
			i++
			if t.redirect != 0 {
				return nil, "ERR A client can only redirect to a single other client"
			}
			id, ok := types.ParseInt(args[i])
			if !ok {
				return nil, errNotInteger
			}
			t.redirect = id
			if s.clients.find(id) != nil {
				break
			}
			c.outsideLoop(func() { t.redirectNode = s.findRedirect(id) })
			if t.redirectNode == 0 {
				return nil, "ERR The client ID you want redirect to does not exist"
			}
		case types.Is(arg, "bcast"):
			t.broadcast = true
		case types.Is(arg, "optin"):
			t.optIn = true
		case types.Is(arg, "optout"):
			t.optOut = true
		case types.Is(arg, "noloop"):
			t.noLoop = true
		case types.Is(arg, "prefix") && more:
			i++
			t.prefixes = append(t.prefixes, string(args[i]))
		default:
			return nil, errSyntax
		}
	}
	return t, ""
}

// extend validates new options, and merges the client's previous ones into them. old is nil if tracking was off.
func (t *tracker) extend(old *tracker) (errText string) {
	switch {
	case len(t.prefixes) > 0 && !t.broadcast:
		return "ERR PREFIX option requires BCAST mode to be enabled"
	case old != nil && old.broadcast != t.broadcast:
		return "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then " +
			"re-enabling it with a different mode."
	case t.broadcast && (t.optIn || t.optOut):
		return "ERR OPTIN and OPTOUT are not compatible with BCAST"
	case t.optIn && t.optOut:
		return "ERR You can't specify both OPTIN mode and OPTOUT mode"
	case old != nil && (t.optIn && old.optOut || t.optOut && old.optIn):
		return "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then " +
			"re-enabling it with a different mode."
	}
	if !t.broadcast {
		return ""
	}
	overlap := func(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
	for i, prefix := range t.prefixes {
		if old != nil {
			if at := slices.IndexFunc(old.prefixes, func(x string) bool { return overlap(x, prefix) }); at >= 0 {
				return "ERR Prefix '" + prefix + "' overlaps with an existing prefix '" + old.prefixes[at] +
					"'. Prefixes for a single client must not overlap."
			}
		}
		if at := slices.IndexFunc(t.prefixes[i+1:], func(x string) bool { return overlap(x, prefix) }); at >= 0 {
			return "ERR Prefix '" + prefix + "' overlaps with another provided prefix '" + t.prefixes[i+1+at] +
				"'. Prefixes for a single client must not overlap."
		}
	}
	if len(t.prefixes) == 0 {
		t.prefixes = []string{""}
	}
	if old != nil {
		t.prefixes = append(t.prefixes, old.prefixes...)
		slices.Sort(t.prefixes)
		t.prefixes = slices.Compact(t.prefixes)
	}
	return ""
}

// runClientCaching is CLIENT CACHING YES | NO, which applies to the next command or transaction.
func runClientCaching(_ *Server, c *Conn, args [][]byte, w *Writer) {
	t := c.tracker.Load()
	yes, no := types.Is(args[2], "yes"), types.Is(args[2], "no")
	switch {
	case t == nil:
		w.Error("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT " +
			"mode enabled")
	case yes && !t.optIn:
		w.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
	case no && !t.optOut:
		w.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
	case !yes && !no:
		w.Error(errSyntax)
	default:
		t.caching = true
		w.OK()
	}
}

func runClientTrackingInfo(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	t := c.tracker.Load()
	flags, prefixes := []string{"off"}, []string(nil)
	if t != nil {
		flags = flags[:0]
		for _, f := range []struct {
			name string
			set  bool
		}{
			{"on", true}, {"bcast", t.broadcast}, {"optin", t.optIn}, {"caching-yes", t.optIn && t.caching},
			{"optout", t.optOut},
			{"caching-no", t.optOut && t.caching}, {"noloop", t.noLoop}, {"broken_redirect", t.redirectBroken.Load()},
		} {
			if f.set {
				flags = append(flags, f.name)
			}
		}
		prefixes = t.prefixes
	}
	w.Map(3)
	w.BulkString("flags")
	w.Set(len(flags))
	for _, f := range flags {
		w.BulkString(f)
	}
	w.BulkString("redirect")
	w.Int(t.redirectID())
	w.BulkString("prefixes")
	w.Array(len(prefixes))
	for _, prefix := range prefixes {
		w.BulkString(prefix)
	}
}
