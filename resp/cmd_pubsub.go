package resp

import "shoal/internal/pubsub"

func pubsubCommands() []*Command {
	const subscribing = FlagPubsub | FlagNoscript | FlagLoading | FlagStale
	const publishing = FlagPubsub | FlagLoading | FlagStale | FlagFast
	const inspecting = FlagPubsub | FlagLoading | FlagStale
	return []*Command{
		{Name: "subscribe", Arity: -2, Flags: subscribing, Run: subscribe(pubsub.Channel, "subscribe"),
			inSubscriberMode: true, leavesLoop: true},
		{Name: "unsubscribe", Arity: -1, Flags: subscribing, Run: unsubscribe(pubsub.Channel, "unsubscribe"),
			inSubscriberMode: true, leavesLoop: true},
		{Name: "psubscribe", Arity: -2, Flags: subscribing, Run: subscribe(pubsub.Pattern, "psubscribe"),
			inSubscriberMode: true, leavesLoop: true},
		{Name: "punsubscribe", Arity: -1, Flags: subscribing, Run: unsubscribe(pubsub.Pattern, "punsubscribe"),
			inSubscriberMode: true, leavesLoop: true},
		{Name: "ssubscribe", Arity: -2, Flags: subscribing, FirstKey: 1, LastKey: -1, KeyStep: 1,
			Run: subscribe(pubsub.Shard, "ssubscribe"), inSubscriberMode: true, leavesLoop: true},
		{Name: "sunsubscribe", Arity: -1, Flags: subscribing, FirstKey: 1, LastKey: -1, KeyStep: 1,
			Run: unsubscribe(pubsub.Shard, "sunsubscribe"), inSubscriberMode: true, leavesLoop: true},
		{Name: "publish", Arity: 3, Flags: publishing, Run: publish(pubsub.Channel)},
		{Name: "spublish", Arity: 3, Flags: publishing, FirstKey: 1, LastKey: 1, KeyStep: 1,
			Run: publish(pubsub.Shard)},
		{Name: "pubsub", Arity: -2, Subcommands: []*Command{
			{Name: "channels", Arity: -2, Flags: inspecting, Run: runPubsub},
			{Name: "numpat", Arity: 2, Flags: inspecting, Run: runPubsub},
			{Name: "numsub", Arity: -2, Flags: inspecting, Run: runPubsub},
			{Name: "shardchannels", Arity: -2, Flags: inspecting, Run: runPubsub},
			{Name: "shardnumsub", Arity: -2, Flags: inspecting, Run: runPubsub},
		}},
	}
}

// confirmSubscription confirms a subscription or its end. Clients treat this as a message, so it is sent even after
// CLIENT REPLY OFF.
func confirmSubscription(w *Writer, word string, name *string, counts int) {
	if w.Muted() {
		w.Mute(false)
		defer w.Mute(true)
	}
	w.Push(3)
	w.BulkString(word)
	if name == nil {
		w.Null()
	} else {
		w.BulkString(*name)
	}
	w.Int(int64(counts))
}

// subscribe returns a handler that replies only after the other nodes know of the subscription. So the client receives
// every message that is published after the reply, on any node.
func subscribe(k pubsub.Kind, word string) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if !c.reserveMore(&c.memory.subscribed, c.subscriptions.memoryToAdd(k, args[1:])) {
			w.Error(errClientMemory)
			return
		}
		names, counts, added := make([]string, len(args)-1), make([]int, len(args)-1), []string(nil)
		for i, arg := range args[1:] {
			names[i] = string(arg)
			if s.broker.set(c, k, names[i], true) {
				added = append(added, names[i])
			}
			counts[i] = c.subscriptions.replyCount(k)
		}
		if len(added) > 0 {
			s.opts.Relay.Listen(k, added, 1)
			c.outsideLoop(s.opts.Relay.Confirm)
		}
		for i := range names {
			confirmSubscription(w, word, &names[i], counts[i])
		}
	}
}

func unsubscribe(k pubsub.Kind, word string) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		var names, removed []string
		for _, arg := range args[1:] {
			names = append(names, string(arg))
		}
		if len(args) == 1 {
			names = c.subscriptions.sorted(k)
		}
		counts := make([]int, len(names))
		for i, name := range names {
			if s.broker.set(c, k, name, false) {
				removed = append(removed, name)
			}
			counts[i] = c.subscriptions.replyCount(k)
		}
		if len(removed) > 0 {
			s.opts.Relay.Listen(k, removed, -1)
			sendLastMessages(c, w)
		}
		for i := range names {
			confirmSubscription(w, word, &names[i], counts[i])
		}
		if len(names) == 0 {
			confirmSubscription(w, word, nil, c.subscriptions.replyCount(k))
		}
	}
}

// sendLastMessages writes the outbox ahead of a reply after which the client expects no message. It cannot do so within
// the reply to EXEC.
func sendLastMessages(c *Conn, w *Writer) {
	w.Flush()
	if w.Err() == nil && c.tx.state != executing {
		w.Fail(c.socket.flushOutbox())
	}
}

// publishes reports whether a command sends a message.
func publishes(cmd *Command) bool { return cmd.Name == "publish" || cmd.Name == "spublish" }

func publish(k pubsub.Kind) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		n, m := 0, pubsub.Message{Kind: k, Channel: args[1], Body: args[2]}
		if len(m.Body) < largeCopy {
			n = s.Publish(m)
		} else { // copying it would delay the other clients of the event loop
			c.outsideLoop(func() { n = s.Publish(m) })
		}
		w.Int(int64(n))
	}
}

func runPubsub(s *Server, _ *Conn, args [][]byte, w *Writer) { describeTopics(s.opts.Relay, args, w) }

// describeTopics replies to a subcommand of PUBSUB other than HELP.
func describeTopics(t Topics, args [][]byte, w *Writer) {
	switch folded(args[1]) {
	case "channels":
		writeTopicNames(t, pubsub.Channel, args, w)
	case "shardchannels":
		writeTopicNames(t, pubsub.Shard, args, w)
	case "numsub":
		writeListeners(t, pubsub.Channel, args[2:], w)
	case "shardnumsub":
		writeListeners(t, pubsub.Shard, args[2:], w)
	case "numpat":
		w.Int(int64(t.Count(pubsub.Pattern)))
	}
}

func writeTopicNames(t Topics, k pubsub.Kind, args [][]byte, w *Writer) {
	if len(args) > 3 {
		w.Error(errSubcommandArity("pubsub", args[1]))
		return
	}
	var pattern []byte
	if len(args) == 3 {
		pattern = args[2]
	}
	names := t.Names(k, pattern)
	w.Array(len(names))
	for _, name := range names {
		w.BulkString(name)
	}
}

func writeListeners(t Topics, k pubsub.Kind, names [][]byte, w *Writer) {
	w.Array(2 * len(names))
	for _, name := range names {
		w.Bulk(name)
		w.Int(int64(t.Listeners(k, name)))
	}
}
