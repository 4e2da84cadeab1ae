package resp

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/internal/types"
)

// sentinelShares lists the commands that a Sentinel has in common with a node, with their subcommands.
var sentinelShares = map[string][]string{
	"ping": nil, "quit": nil, "reset": nil, "auth": nil, "hello": nil,
	"subscribe": nil, "unsubscribe": nil, "psubscribe": nil, "punsubscribe": nil,
	"client":  {"id", "getname", "setname", "setinfo", "info", "list"},
	"command": {"count", "docs", "info", "list"},
}

// sentinelCommands returns the command table of a Sentinel. All of its commands run before the node has a ring map.
func sentinelCommands(m *sentinelMaster) *Table {
	commands := []*Command{
		{Name: "info", Arity: -1, Run: m.runInfo},
		{Name: "role", Arity: 1, Flags: FlagFast, Run: m.runRole},
		{Name: "sentinel", Arity: -2, Subcommands: m.subcommands()},
	}
	for _, c := range slices.Concat(connectionCommands(), pubsubCommands(), serverCommands()) {
		if subcommands, shared := sentinelShares[c.Name]; shared {
			c.Subcommands = slices.DeleteFunc(c.Subcommands, func(sub *Command) bool {
				return !slices.Contains(subcommands, sub.Name)
			})
			commands = append(commands, c)
		}
	}
	t := documentedTable(commands)
	t.each(func(c *Command) {
		c.Flags |= FlagLoading
		switch c.FullName() {
		case "subscribe", "psubscribe":
			c.Run = withShortNames(withFewSubscriptions(c.Run), func(args [][]byte) [][]byte { return args[1:] })
		case "client|setname", "client|setinfo":
			c.Run = withShortNames(c.Run, func(args [][]byte) [][]byte { return args[2:] })
		case "hello":
			c.Run = withShortNames(c.Run, helloNames)
		}
	})
	return t
}

// Limits on what a Sentinel keeps for a client, who often needs no password.
const (
	sentinelNameBytes     = 256
	sentinelSubscriptions = 64
)

// withShortNames refuses a call with a long name among those that the connection would keep.
func withShortNames(run Handler, names func(args [][]byte) [][]byte) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if slices.ContainsFunc(names(args), func(name []byte) bool { return len(name) > sentinelNameBytes }) {
			w.Error(fmt.Sprintf("ERR a Sentinel takes names of at most %d bytes", sentinelNameBytes))
			return
		}
		run(s, c, args, w)
	}
}

func helloNames(args [][]byte) [][]byte {
	o, _ := parseHello(args) // runHello reports the error
	return [][]byte{o.name}
}

func withFewSubscriptions(run Handler) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if c.subscriptions.total()+len(args[1:]) > sentinelSubscriptions {
			w.Error(fmt.Sprintf("ERR a Sentinel takes at most %d subscriptions from a client", sentinelSubscriptions))
			return
		}
		run(s, c, args, w)
	}
}

// subcommands returns those of SENTINEL. The names with "primary" are Valkey's.
func (m *sentinelMaster) subcommands() (list []*Command) {
	add := func(arity int, run Handler, summary string, names ...string) {
		help := types.Help{Summary: summary, Since: "2.8.4", Group: groupSentinel, Complexity: constant}
		if arity == 3 {
			help.Args = []types.Argument{text("master-name")}
		}
		for _, name := range names {
			list = append(list, &Command{Name: name, Arity: arity, Flags: FlagAdmin, Run: run, Help: help})
		}
	}
	add(3, m.runAddress, "Returns the address of the node that clients should use",
		"get-master-addr-by-name", "get-primary-addr-by-name")
	add(2, m.runMasters, "Describes the one master, in a list", "masters", "primaries")
	add(3, m.named(m.runMaster), "Describes the master", "master", "primary")
	add(3, m.named(m.runSentinels), "Lists the Sentinel ports of the other nodes", "sentinels")
	add(3, m.named(runNoReplicas), "Returns an empty list, because no node is read-only", "replicas", "slaves")
	add(3, m.named(m.runFailover), "Makes another node the master", "failover")
	add(3, m.named(m.runCheckQuorum), "Checks that this node reaches enough nodes to write", "ckquorum")
	add(2, runSentinelID, "Returns this node's ID", "myid")
	return list
}

const groupSentinel = "sentinel"

// named refuses a call that names another master.
func (m *sentinelMaster) named(run Handler) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if string(args[2]) != m.opts.Name {
			w.Error("ERR No such master with that name")
			return
		}
		run(s, c, args, w)
	}
}

// runAddress replies with null while there is no master. After an error some clients would not ask the next Sentinel.
func (m *sentinelMaster) runAddress(_ *Server, _ *Conn, args [][]byte, w *Writer) {
	if string(args[2]) != m.opts.Name {
		w.NullArray()
		return
	}
	at, up := m.current()
	if !up {
		w.NullArray()
		return
	}
	w.Array(2)
	w.BulkString(at.host)
	w.BulkString(itoa(at.port))
}

func (m *sentinelMaster) runMasters(s *Server, c *Conn, args [][]byte, w *Writer) {
	w.Array(1)
	m.runMaster(s, c, args, w)
}

func (m *sentinelMaster) runMaster(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	at, up := m.current()
	flags := "master"
	if !up {
		flags = "s_down,master,disconnected"
	}
	writeParameters(w, []InfoField{
		{"name", m.opts.Name}, {"ip", at.host}, {"port", itoa(at.port)}, {"runid", at.id.Hex()}, {"flags", flags},
		{"role-reported", "master"}, {"config-epoch", "0"}, {"num-slaves", "0"},
		{"num-other-sentinels", itoa(int64(len(m.opts.Cluster.Sentinels())))}, {"quorum", itoa(sentinelQuorum(s))},
	})
}

// sentinelQuorum returns how many nodes a write needs.
func sentinelQuorum(s *Server) int64 {
	if m := s.Backend().Ring(); m != nil {
		return int64(len(m.OwnersNear(0, s.Backend().Self()))/2 + 1)
	}
	return 1
}

func (m *sentinelMaster) runSentinels(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
	peers := m.opts.Cluster.Sentinels()
	w.Array(len(peers))
	for _, p := range peers {
		host, port := hostPort(p.Addr)
		flags := "sentinel"
		if !p.Reachable {
			flags = "s_down,sentinel,disconnected"
		}
		writeParameters(w, []InfoField{
			{"name", p.ID.Hex()}, {"ip", host}, {"port", itoa(port)}, {"runid", p.ID.Hex()}, {"flags", flags},
		})
	}
}

// runNoReplicas lists no node, because some clients reject a replica whose role is master.
func runNoReplicas(_ *Server, _ *Conn, _ [][]byte, w *Writer) { w.Array(0) }

func runSentinelID(s *Server, _ *Conn, _ [][]byte, w *Writer) { w.BulkString(s.Backend().Self().Hex()) }

// runFailover must not let a stranger do what the data port would refuse.
func (m *sentinelMaster) runFailover(s *Server, c *Conn, _ [][]byte, w *Writer) {
	if m.opts.Password == "" && !m.opts.IsOpenTo(s.opts.IsLoopback(c.socket.conn.RemoteAddr())) {
		w.Error("NOPERM SENTINEL FAILOVER changes a protected cluster, and this port has no password: " +
			`set --sentinel-password-file, or run "shoal ring prefer"`)
		return
	}
	switch err := m.opts.Cluster.Failover(); {
	case errors.Is(err, ErrNoSuccessor):
		w.Error("NOGOODSLAVE No suitable replica to promote")
	case errors.Is(err, ErrFailingOver):
		w.Error("INPROG Failover already in progress")
	default:
		writeOutcome(w, err)
	}
}

func (m *sentinelMaster) runCheckQuorum(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
	usable := 1
	for _, p := range m.opts.Cluster.Sentinels() {
		if p.Reachable {
			usable++
		}
	}
	if _, up := m.current(); !up {
		w.Error(fmt.Sprintf("NOQUORUM %d usable Sentinels. This node reaches too few nodes to write", usable))
		return
	}
	w.Simple(fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", usable))
}

func (m *sentinelMaster) runRole(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
	w.Array(2)
	w.BulkString("sentinel")
	w.Array(1)
	w.BulkString(m.opts.Name)
}

func (m *sentinelMaster) runInfo(s *Server, c *Conn, args [][]byte, w *Writer) {
	_, port := hostPort(c.local)
	var texts []string
	for _, section := range []infoSection{
		{name: "server", title: "Server", fields: func(s *Server) []InfoField {
			return mergeFields(serverFields(s), []InfoField{{"tcp_port", itoa(port)}})
		}},
		{name: "clients", title: "Clients", fields: func(s *Server) []InfoField {
			return []InfoField{
				{"connected_clients", itoa(int64(s.ConnCount()))}, {"maxclients", itoa(s.Settings().MaxClients.Load())},
			}
		}},
		{name: "sentinel", title: "Sentinel", fields: m.infoFields},
	} {
		if section.wantedBy(args[1:]) {
			texts = append(texts, "# "+section.title+"\r\n"+fieldLines(section.fields(s)))
		}
	}
	w.Verbatim("txt", strings.Join(texts, "\r\n"))
}

func (m *sentinelMaster) infoFields(*Server) []InfoField {
	at, up := m.current()
	status := "ok"
	if !up {
		status = "sdown"
	}
	return []InfoField{
		{"sentinel_masters", "1"}, {"sentinel_tilt", "0"}, {"sentinel_running_scripts", "0"},
		{"sentinel_scripts_queue_length", "0"}, {"sentinel_simulate_failure_flags", "0"},
		{"master0", fmt.Sprintf("name=%s,status=%s,address=%s:%d,slaves=0,sentinels=%d",
			m.opts.Name, status, at.host, at.port, 1+len(m.opts.Cluster.Sentinels()))},
	}
}
