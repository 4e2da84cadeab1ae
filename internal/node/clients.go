package node

import (
	"fmt"
	"net"
	"slices"

	"shoal/internal/stats"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// makeSettings makes what CONFIG SET can change.
func (n *Node) makeSettings() {
	s := resp.NewSettings()
	s.SetPassword(n.opts.Password)
	s.OutOfMemory = n.evictor.outOfMemory
	s.Copies.Store(int64(n.opts.W))
	s.MaxMemory.Store(n.opts.MaxMemory)
	if p := resp.PolicyNamed(n.opts.MemoryPolicy); p != nil {
		s.MemoryPolicy.Store(p)
	}
	n.config = newConfiguration(n)
	s.NodeParameters = n.config.tunables.parameters()
	n.settings = s
}

// makeServer makes the front door, to which peers may have messages before it opens.
func (n *Node) makeServer() error {
	var renames []resp.Rename
	for _, r := range n.opts.Renames {
		renames = append(renames, resp.Rename{From: r[0], To: r[1]})
	}
	commands, err := resp.Commands().Renamed(renames)
	if err != nil {
		return err
	}
	n.server = resp.NewServer(resp.Options{
		Backend:     backend{n},
		Relay:       &n.relay,
		Scripts:     n.catalog.scripts,
		Libraries:   n.catalog.libraries,
		Users:       n.catalog.users,
		ACLFile:     n.opts.ACLFile,
		ScriptPeers: &n.catalog,
		Commands:    commands,
		Settings:    n.settings,
		Log:         n.log,
		Loop:        n.loop,
		Shutdown:    func() { n.fail(resp.ErrShutdown) },
		Sync:        func() error { return n.store.Sync() },
		ResetStats:  n.resetNumbers,
		IsLoopback:  n.world.IsLoopback,
		ConfigFile:  n.opts.ConfigFile,
		Rewrite:     n.opts.Rewrite,
	})
	for _, c := range n.opts.Config {
		if err := n.server.Configure(c.Name, c.Value); err != nil {
			return fmt.Errorf("%s %q: %w", c.Name, c.Value, err)
		}
	}
	if err := n.catalog.users.Configure(n.opts.Users, n.opts.UsersAt); err != nil {
		return err
	}
	// The line is Redis's.
	if most := n.settings.MaxClients.Load(); n.world.fitClients(most) < most {
		fit := n.world.fitClients(most)
		n.log.Warn(fmt.Sprintf("Current maximum open files is %d. maxclients has been reduced to %d to compensate "+
			"for low ulimit. "+
			"If you need higher maxclients increase 'ulimit -n'.", n.world.openFiles(most), fit))
		n.settings.MaxClients.Store(fit)
	}
	n.settings.FitClients, n.settings.MemoryChanged = n.world.fitClients, n.evictor.memoryChanged
	return nil
}

// serveClients opens the front door. Until there is a map it answers -LOADING.
func (n *Node) serveClients() {
	boot := uint64(n.store.Incarnation())
	n.spawn(func() { n.config.watch(n.ctx, n.ready, placementGiven(&n.opts), boot) })
	for _, ln := range []net.Listener{n.clients, n.tlsClients} {
		if ln == nil {
			continue
		}
		n.spawn(func() {
			if err := n.server.Serve(ln); err != nil && n.ctx.Err() == nil {
				n.fail(fmt.Errorf("client address %s: %w", ln.Addr(), err))
			}
		})
	}
}

// ClientAddr is where clients connect, those without TLS if there are any: the listener's address.
func (n *Node) ClientAddr() net.Addr {
	if n.clients == nil {
		return n.tlsClients.Addr()
	}
	return n.clients.Addr()
}

// backend shows the node to the RESP server.
type backend struct{ n *Node }

var (
	_ resp.Backend = backend{}
	_ resp.Starter = backend{}
)

func (b backend) Exec(ops []wire.Op, out []wire.Result) { b.n.Exec(ops, out) }

func (b backend) Ready() string {
	if b.n.directory.shown.Load() != nil {
		return ""
	}
	if why := b.n.entrant.waitsFor.Load(); why != nil {
		return *why
	}
	return "the node is starting"
}

func (b backend) Ring() *ring.Map   { return b.n.directory.shown.Load() }
func (b backend) Self() ring.NodeID { return b.n.id.Node }

func (b backend) Live(id ring.NodeID) bool {
	b.n.mu.Lock()
	defer b.n.mu.Unlock()
	return id == b.n.id.Node || b.n.mu.Linked(id)
}

// everyPartition runs one operation for each partition, but for some, as one batch.
func (b backend) everyPartition(code types.Code, but ...ring.Partition) ([]wire.Result, wire.Result) {
	m := b.Ring()
	if m == nil {
		return nil, wire.Result{Status: wire.Loading}
	}
	ops := make([]wire.Op, 0, m.Q)
	for p := range ring.Partition(m.Q) {
		if !slices.Contains(but, p) {
			ops = append(ops, wire.Op{Code: code, Partition: p})
		}
	}
	out := make([]wire.Result, len(ops))
	b.n.Exec(ops, out)
	return out, wire.Result{}
}

// Flush drops every partition but some. When not all could be flushed that is said, and with no prefix that clients
// retry.
func (b backend) Flush(but []ring.Partition) wire.Result {
	out, res := b.everyPartition(wire.OpFlush, but...)
	done, failed := 0, wire.Result{}
	for i := range out {
		switch {
		case out[i].Status == wire.OK:
			done++
		case failed.Status == wire.OK || out[i].Status == wire.Uncertain:
			failed = out[i]
		}
	}
	switch {
	case done == len(out):
		return res
	case done == 0 && failed.Status != wire.Uncertain:
		return failed
	}
	return wire.Result{
		Status: wire.Failed,
		Err: fmt.Sprintf(
			"UNCERTAIN the flush reached %d of %d partitions; it may or may not be applied to the others",
			done, len(out)),
	}
}

func (b backend) CountSlot(slot ring.Slot) (int64, wire.Result) {
	ops, out := []wire.Op{{Code: wire.OpCountSlot, Slot: slot}}, make([]wire.Result, 1)
	b.n.Exec(ops, out)
	return out[0].Int, out[0]
}

// Info gives the node's numbers, by the table, and what else it knows and resp does not.
func (b backend) Info(section string) []resp.InfoField {
	if section == "config" {
		return b.n.config.shown(&b.n.opts)
	}
	if !stats.HasSection(section) {
		return nil
	}
	st := b.n.Status()
	return stats.Info(section, &st, b.n.since.Load())
}

// resetNumbers lets INFO count from now on. Metrics go on, as whoever draws them expects.
func (n *Node) resetNumbers() {
	st := n.Status()
	n.since.Store(stats.NewBaseline(&st))
}
