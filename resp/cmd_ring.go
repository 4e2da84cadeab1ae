package resp

// ringCommands change the cluster's membership and data placement. The Backend implements them.
func ringCommands() []*Command {
	const polled = FlagNoscript | FlagNoMulti | FlagStale | FlagSkipSlowlog
	sub := func(name string, arity int, flags Flags) *Command {
		return &Command{Name: name, Arity: arity, Flags: flags | FlagStale, Run: runRing}
	}
	return []*Command{{Name: "ring", Arity: -2, Subcommands: []*Command{
		sub("status", -2, 0),
		sub("overview", 2, FlagNoMulti|FlagSkipSlowlog),
		sub("progress", 2, 0),
		sub("plan", -2, 0),
		sub("commit", 2, FlagAdmin),
		sub("leave", 3, FlagAdmin),
		sub("forget", -3, FlagAdmin),
		sub("force", -3, FlagAdmin),
		sub("replace", -4, FlagAdmin),
		sub("weight", 4, FlagAdmin),
		sub("zone", 4, FlagAdmin),
		sub("prefer", 3, FlagAdmin),
		sub("replicas", -3, FlagAdmin),
		sub("cancel", 2, FlagAdmin),
		{Name: "backed-up", Arity: 3, Flags: FlagAdmin | FlagNoscript | FlagNoMulti, Run: runRingBackedUp},
		{Name: "config", Arity: -3, Flags: FlagAdmin | FlagNoscript | FlagStale, Run: runRingConfig},
		{Name: "node", Arity: -4, Flags: FlagAdmin | FlagNoscript | FlagStale, Run: runRingNode},
		{Name: "history", Arity: -2, Flags: polled, Run: runRingHistory},
		{Name: "events", Arity: -2, Flags: polled | FlagAdmin, Run: runRingEvents}, // log lines name keys and clients
		{Name: "serving", Arity: 2, Flags: FlagNoscript | FlagLoading | FlagStale, Run: runRingServing},
	}}}
}

func runRing(_ *Server, c *Conn, args [][]byte, w *Writer) {
	text, err := c.backend.RingCommand(asStrings(args[1:]))
	writeOperatorReply(w, text, err)
}

func writeOperatorReply(w *Writer, text string, err error) {
	switch {
	case err != nil:
		w.Error("ERR " + err.Error())
	case text == "OK":
		w.Simple(text)
	default:
		w.Verbatim("txt", text)
	}
}

// runClusterMeet joins an empty node to another node's cluster.
func runClusterMeet(s *Server, c *Conn, args [][]byte, w *Writer) {
	runRing(s, c, append([][]byte{args[0], []byte("meet")}, args[2:]...), w)
}

// runClusterForget removes a permanently failed node. It fails for a live node.
func runClusterForget(s *Server, c *Conn, args [][]byte, w *Writer) {
	runRing(s, c, [][]byte{args[0], []byte("forget"), args[2]}, w)
}

// runClusterSlots rejects the commands with which Redis moves single slots, as redis-cli --cluster reshard does.
func runClusterSlots(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
	w.Error("ERR slots are spread by the nodes' weights, and data moves automatically: use 'RING WEIGHT NODE W' or " +
		"'RING LEAVE NODE'")
}
