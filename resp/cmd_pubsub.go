package resp

import "shoal/internal/pubsub"

func pubsubCommands() []*Command {
	const listens = FlagPubsub | FlagNoscript | FlagLoading | FlagStale
	const quick = FlagPubsub | FlagLoading | FlagStale | FlagFast
	const asks = FlagPubsub | FlagLoading | FlagStale
	return []*Command{
		{Name: "subscribe", Arity: -2, Flags: listens, Run: subscribe(pubsub.Channel, "subscribe"), listening: true,
			minds: true},
		{Name: "unsubscribe", Arity: -1, Flags: listens, Run: unsubscribe(pubsub.Channel, "unsubscribe"),
			listening: true, minds: true},
		{Name: "psubscribe", Arity: -2, Flags: listens, Run: subscribe(pubsub.Pattern, "psubscribe"), listening: true,
			minds: true},
		{Name: "punsubscribe", Arity: -1, Flags: listens, Run: unsubscribe(pubsub.Pattern, "punsubscribe"),
			listening: true, minds: true},
		{Name: "ssubscribe", Arity: -2, Flags: listens, FirstKey: 1, LastKey: -1, KeyStep: 1,
			Run: subscribe(pubsub.Shard, "ssubscribe"), listening: true, minds: true},
		{Name: "sunsubscribe", Arity: -1, Flags: listens, FirstKey: 1, LastKey: -1, KeyStep: 1,
			Run: unsubscribe(pubsub.Shard, "sunsubscribe"), listening: true, minds: true},
		{Name: "publish", Arity: 3, Flags: quick, Run: publish(pubsub.Channel)},
		{Name: "spublish", Arity: 3, Flags: quick, FirstKey: 1, LastKey: 1, KeyStep: 1, Run: publish(pubsub.Shard)},
		{Name: "pubsub", Arity: -2, Subcommands: []*Command{
			{Name: "channels", Arity: -2, Flags: asks, Run: topicNames(pubsub.Channel)},
			{Name: "numpat", Arity: 2, Flags: asks, Run: func(c *Conn, _ [][]byte, w *Writer) {
				w.Int(int64(c.srv.opts.Relay.Topics(pubsub.Pattern)))
			}},
			{Name: "numsub", Arity: -2, Flags: asks, Run: topicListeners(pubsub.Channel)},
			{Name: "shardchannels", Arity: -2, Flags: asks, Run: topicNames(pubsub.Shard)},
			{Name: "shardnumsub", Arity: -2, Flags: asks, Run: topicListeners(pubsub.Shard)},
		}},
	}
}

// confirm tells the client of a subscription that began or ended. Clients take that for a message, so that they are
// told even if they want no replies.
func (c *Conn) confirm(w *Writer, word string, name *string, topics int) {
	if muted := w.muted; muted {
		w.Flush()
		w.muted = false
		defer func() {
			w.Flush()
			w.muted = true
		}()
	}
	w.Push(3)
	w.BulkString(word)
	if name == nil {
		w.Null()
	} else {
		w.BulkString(*name)
	}
	w.Int(int64(topics))
}

// subscribe answers when the other nodes know of it: what is published anywhere after the answer comes.
func subscribe(k pubsub.Kind, word string) func(*Conn, [][]byte, *Writer) {
	return func(c *Conn, args [][]byte, w *Writer) {
		names, topics, news := make([]string, len(args)-1), make([]int, len(args)-1), []string(nil)
		for i, arg := range args[1:] {
			names[i] = string(arg)
			if c.listen(k, names[i], true) {
				news = append(news, names[i])
			}
			topics[i] = c.feed.Load().topicsOf(k)
		}
		if len(news) > 0 {
			c.srv.opts.Relay.Listen(k, news, 1)
			c.guard.task.Outside(c.srv.opts.Relay.Tell)
		}
		for i := range names {
			c.confirm(w, word, &names[i], topics[i])
		}
	}
}

func unsubscribe(k pubsub.Kind, word string) func(*Conn, [][]byte, *Writer) {
	return func(c *Conn, args [][]byte, w *Writer) {
		f, names, gone := c.needFeed(), []string(nil), []string(nil)
		for _, arg := range args[1:] {
			names = append(names, string(arg))
		}
		if len(args) == 1 {
			names = f.list(k)
		}
		topics := make([]int, len(names))
		for i, name := range names {
			if c.listen(k, name, false) {
				gone = append(gone, name)
			}
			topics[i] = f.topicsOf(k)
		}
		if len(gone) > 0 {
			c.srv.opts.Relay.Listen(k, gone, -1)
			if w.Flush(); w.err == nil && !c.executing { // afterwards the client may not expect messages
				w.err = c.sendFeed()
			}
		}
		for i := range names {
			c.confirm(w, word, &names[i], topics[i])
		}
		if len(names) == 0 {
			c.confirm(w, word, nil, f.topicsOf(k))
		}
	}
}

// publishes reports whether a command sends a message.
func publishes(cmd *Command) bool { return cmd.Name == "publish" || cmd.Name == "spublish" }

func publish(k pubsub.Kind) func(*Conn, [][]byte, *Writer) {
	return func(c *Conn, args [][]byte, w *Writer) {
		n, m := 0, pubsub.Message{Kind: k, Channel: args[1], Body: args[2]}
		if len(m.Body) < queryQuick {
			n = c.srv.Publish(m)
		} else { // copying it would hold up all clients of the loop
			c.guard.task.Outside(func() { n = c.srv.Publish(m) })
		}
		w.Int(int64(n))
	}
}

func topicNames(k pubsub.Kind) func(*Conn, [][]byte, *Writer) {
	return func(c *Conn, args [][]byte, w *Writer) {
		if len(args) > 3 {
			w.Error(errSubcommandArity("pubsub", args[1]))
			return
		}
		var pattern []byte
		if len(args) == 3 {
			pattern = args[2]
		}
		names := c.srv.opts.Relay.Names(k, pattern)
		w.Array(len(names))
		for _, name := range names {
			w.BulkString(name)
		}
	}
}

func topicListeners(k pubsub.Kind) func(*Conn, [][]byte, *Writer) {
	return func(c *Conn, args [][]byte, w *Writer) {
		w.Array(2 * len(args[2:]))
		for _, name := range args[2:] {
			w.Bulk(name)
			w.Int(int64(c.srv.opts.Relay.Listeners(k, name)))
		}
	}
}
