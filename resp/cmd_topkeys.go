package resp

import (
	"context"
	"fmt"
	"time"

	"shoal/internal/topkeys"
	"shoal/internal/types"
)

const (
	defaultTopKeys       = 20
	defaultSampleSeconds = 2
)

func topKeysCommands() []*Command {
	const flags = FlagReadonly | FlagNoscript | FlagNoMulti | FlagSkipSlowlog
	return []*Command{{Name: "topkeys", Arity: -2, Subcommands: []*Command{
		{Name: "largest", Arity: -2, Flags: flags, Run: withTopKeys(runLargestKeys)},
		{Name: "busiest", Arity: -2, Flags: flags, Run: withTopKeys(runBusiestKeys)},
	}}}
}

var topKeysDocs = map[string]types.Help{
	"topkeys": {Summary: "Commands that rank the keys of the whole cluster", Since: "0.3.0", Group: groupServer,
		Complexity: "Depends on subcommand."},
	"topkeys|largest": {Summary: "Walks the partitions, and returns a cursor and their largest keys", Since: "0.3.0",
		Group: groupServer, Complexity: "O(N) where N is the number of keys", Tips: tipsVaries,
		ACL: []string{"keyspace", "dangerous"}, Args: []types.Argument{
			{Name: "count", Kind: "integer", Token: "COUNT", Flags: optional},
			{Name: "cursor", Kind: "integer", Token: "CURSOR", Flags: optional},
		}},
	"topkeys|busiest": {Summary: "Samples the commands on all nodes, and returns the most used keys", Since: "0.3.0",
		Group: groupServer, Complexity: "O(N) where N is the number of nodes", Tips: tipsVaries,
		ACL: []string{"keyspace", "dangerous"}, Args: []types.Argument{
			{Name: "count", Kind: "integer", Token: "COUNT", Flags: optional},
			{Name: "seconds", Kind: "integer", Token: "SECONDS", Flags: optional},
		}},
}

// withTopKeys returns a handler whose context ends when the server begins to close.
func withTopKeys(run func(context.Context, *topkeys.Cluster, *Conn, [][]byte, *Writer)) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if s.opts.TopKeys == nil {
			w.Error("ERR this server cannot rank keys")
			return
		}
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		go func() {
			select {
			case <-s.clients.stop:
				cancel()
			case <-ctx.Done():
			}
		}()
		run(ctx, s.opts.TopKeys, c, args[2:], w)
	}
}

// numberOption is an option with an integer in a range. value begins as its default.
type numberOption struct {
	name            string
	value, min, max int64
}

func countOption() *numberOption { return &numberOption{"COUNT", defaultTopKeys, 1, topkeys.MaxCount} }

// parseNumberOptions returns an error text, or "".
func parseNumberOptions(args [][]byte, options ...*numberOption) string {
next:
	for ; len(args) > 0; args = args[2:] {
		for _, o := range options {
			if len(args) < 2 || folded(args[0]) != folded([]byte(o.name)) {
				continue
			}
			var ok bool
			if o.value, ok = types.ParseInt(args[1]); !ok || o.value < o.min || o.value > o.max {
				return fmt.Sprintf("ERR %s must be a number from %d to %d", o.name, o.min, o.max)
			}
			continue next
		}
		return errSyntax
	}
	return ""
}

// runLargestKeys is TOPKEYS LARGEST [COUNT count] [CURSOR cursor].
func runLargestKeys(ctx context.Context, cluster *topkeys.Cluster, c *Conn, args [][]byte, w *Writer) {
	partitions := c.backend.Ring().Q
	count, cursor := countOption(), &numberOption{"CURSOR", 0, 0, int64(partitions - 1)}
	if errText := parseNumberOptions(args, count, cursor); errText != "" {
		w.Error(errText)
		return
	}
	page, err := cluster.Largest(ctx, c.userName(), int(cursor.value), int(count.value))
	if err != nil {
		w.Error("TRYAGAIN the node is stopping")
		return
	}
	w.Array(4)
	w.Int(int64(page.Next % partitions))
	w.Int(int64(100 * page.Next / partitions))
	w.Array(len(page.Keys))
	for _, k := range page.Keys {
		w.Array(4)
		w.Int(int64(k.DB))
		w.BulkString(string(k.Name))
		w.BulkString(k.Type)
		w.Int(k.Amount)
	}
	w.Array(len(page.Gaps))
	for _, gap := range page.Gaps {
		w.BulkString(gap)
	}
}

// runBusiestKeys is TOPKEYS BUSIEST [COUNT count] [SECONDS seconds].
func runBusiestKeys(ctx context.Context, cluster *topkeys.Cluster, c *Conn, args [][]byte, w *Writer) {
	count := countOption()
	seconds := &numberOption{"SECONDS", defaultSampleSeconds, 1, int64(topkeys.MaxSampleTime / time.Second)}
	if errText := parseNumberOptions(args, count, seconds); errText != "" {
		w.Error(errText)
		return
	}
	keys, err := cluster.Busiest(ctx, c.userName(), time.Duration(seconds.value)*time.Second, int(count.value))
	if err != nil {
		w.Error("ERR " + err.Error())
		return
	}
	w.Array(len(keys))
	for _, k := range keys {
		w.Array(3)
		w.Int(int64(k.DB))
		w.BulkString(string(k.Name))
		w.Int((k.Amount + seconds.value - 1) / seconds.value)
	}
}

// sampleKeys records the keys that a command uses. For EXEC those are the keys of the queued commands.
func sampleKeys(sampler *topkeys.Sampler, c *Conn, cmd *Command, args [][]byte) {
	if cmd.Data != nil {
		sampler.Record(c.DB(), cmd.keysOf(args))
	} else if cmd.Name == "exec" {
		for queued, args := range c.tx.commands {
			sampleKeys(sampler, c, queued, args)
		}
	}
}
