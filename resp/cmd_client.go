package resp

import (
	"cmp"
	"fmt"
	"time"

	"shoal/internal/pubsub"
	"shoal/internal/types"
)

func clientCommands() []*Command {
	const own = FlagNoscript | FlagLoading | FlagStale
	return append([]*Command{
		{Name: "id", Arity: 2, Flags: own, Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) { w.Int(c.ID()) }},
		{Name: "getname", Arity: 2, Flags: own, Run: runClientGetName},
		{Name: "setname", Arity: 3, Flags: own, Run: runClientSetName},
		{Name: "setinfo", Arity: 4, Flags: own, Run: runClientSetInfo},
		{Name: "info", Arity: 2, Flags: own, Run: func(s *Server, c *Conn, _ [][]byte, w *Writer) {
			w.Verbatim("txt", clientLine(c.Info(), s.Now()))
		}},
		{Name: "list", Arity: -2, Flags: own | FlagAdmin, Run: runClientAction},
	}, append(clientControls(), trackingCommands()...)...)
}

func runClientGetName(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	if name := c.Name(); name != "" {
		w.BulkString(name)
		return
	}
	w.Null()
}

func runClientSetName(_ *Server, c *Conn, args [][]byte, w *Writer) {
	if !plainText(args[2]) {
		w.Error(errClientName)
		return
	}
	c.SetName(string(args[2]))
	w.OK()
}

// runClientSetInfo is CLIENT SETINFO, which most client libraries send when they connect.
func runClientSetInfo(_ *Server, c *Conn, args [][]byte, w *Writer) {
	set, attribute := c.SetLibName, "lib-name"
	switch {
	case types.Is(args[2], "lib-name"):
	case types.Is(args[2], "lib-ver"):
		set, attribute = c.SetLibVer, "lib-ver"
	default:
		w.Error("ERR Unrecognized option '" + string(clip(args[2], maxErrorArg)) + "'")
		return
	}
	if !plainText(args[3]) {
		w.Error("ERR " + attribute + " cannot contain spaces, newlines or special characters.")
		return
	}
	set(string(args[3]))
	w.OK()
}

func listClients(s *Server, _ *Conn, args [][]byte) (r ClientReply) {
	show, errText := parseClientFilter(args[2:])
	if errText != "" {
		return ClientReply{Error: errText}
	}
	now := s.Now()
	for _, info := range s.Conns() {
		if show(&info) {
			r.Lines = append(r.Lines, clientLine(info, now)...)
		}
	}
	return r
}

// parseClientFilter reads [TYPE type] or [ID id ...] of CLIENT LIST.
func parseClientFilter(args [][]byte) (show func(*ConnInfo) bool, errText string) {
	switch {
	case len(args) == 0:
		return func(*ConnInfo) bool { return true }, ""
	case len(args) == 2 && types.Is(args[0], "type"):
		return parseClientType(args[1])
	case len(args) >= 2 && types.Is(args[0], "id"):
		ids := make(map[int64]bool, len(args)-1)
		for _, a := range args[1:] {
			id, ok := types.ParseInt(a)
			if !ok {
				return nil, errClientID
			}
			ids[id] = true
		}
		return func(i *ConnInfo) bool { return ids[i.ID] }, ""
	}
	return nil, errSyntax
}

// parseClientType accepts Redis's client types. Every client here is of type normal or pubsub.
func parseClientType(arg []byte) (show func(*ConnInfo) bool, errText string) {
	normal, listens := types.Is(arg, "normal"), types.Is(arg, "pubsub")
	if !normal && !listens && !types.Is(arg, "master") && !types.Is(arg, "replica") && !types.Is(arg, "slave") {
		return nil, "ERR Unknown client type '" + string(clip(arg, maxErrorArg)) + "'"
	}
	return func(i *ConnInfo) bool { return i.isSubscriber() && listens || !i.isSubscriber() && normal }, ""
}

// clientLine is one line of CLIENT LIST. Fields that have no meaning here are shown as Redis shows them when unused.
func clientLine(i ConnInfo, now time.Time) string {
	flags, command := "", cmp.Or(i.LastCommandName, "NULL")
	for _, f := range []struct {
		letter string
		set    bool
	}{
		{"O", i.Monitors}, {"P", i.isSubscriber()}, {"x", i.Queued >= 0}, {"b", i.Blocked}, {"t", i.Tracks},
		{"R", i.Broken}, {"B", i.Broadcast}, {"r", i.ReadOnly}, {"e", i.NoEvict}, {"T", i.NoTouch},
	} {
		if f.set {
			flags += f.letter
		}
	}
	flags = cmp.Or(flags, "N")
	active := i.LastCommand
	if active.Before(i.Created) {
		active = i.Created
	}
	return fmt.Sprintf("id=%d addr=%s laddr=%s fd=-1 name=%s age=%d idle=%d flags=%s db=%d sub=%d psub=%d "+
		"ssub=%d multi=%d watch=%d "+
		"qbuf=%d qbuf-free=%d argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=%d tot-mem=%d events=r cmd=%s "+
		"user=%s redir=%d resp=%d lib-name=%s lib-ver=%s tot-net-in=%d tot-net-out=%d tot-cmds=%d\n",
		i.ID, i.RemoteAddr, i.LocalAddr, i.Name, seconds(i.Created, now), seconds(active, now), flags, i.DB,
		i.Subscriptions[pubsub.Channel], i.Subscriptions[pubsub.Pattern], i.Subscriptions[pubsub.Shard], i.Queued,
		i.Watched, i.QueryLen, max(i.QueryCap-i.QueryLen, 0), i.Outbox, i.QueryCap+int64(i.Outbox), command, i.User,
		i.Redirect, i.Proto, i.LibName, i.LibVer, i.BytesIn, i.BytesOut, i.Commands)
}

// isSubscriber reports whether the client is of type pubsub.
func (i *ConnInfo) isSubscriber() bool { return i.Subscriptions != [pubsub.Kinds]int{} }

// seconds is the whole seconds since a time, 0 when the clock went back.
func seconds(since, now time.Time) int64 { return max(int64(now.Sub(since)/time.Second), 0) }
