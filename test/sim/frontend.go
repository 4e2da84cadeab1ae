package sim

import (
	"slices"

	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// frontend holds the parts that the executor puts between its clients and the coordinator, and drives them in the same
// order. Only the nodes of a world with a workload have one. It lasts for one boot.
type frontend struct {
	lister  *coord.Lister
	waiters *coord.Waiters

	chains  map[batchIndex]*operation // stand for combined operations in the oracle
	pages   map[uint64]func(coord.Page)
	blocked []*blockedClient // in the order of arrival
	runs    []*longRun
	loaded  map[string]causal.Row // the rows as the last long run found them, for a planted bug
}

type batchIndex struct {
	token uint64
	index int
}

func (n *node) startFrontend() {
	cfg := &n.w.cfg
	f := &frontend{chains: map[batchIndex]*operation{}, pages: map[uint64]func(coord.Page){}}
	read, _ := cfg.quorums()
	list := coord.ListConfig{
		Self: n.id, R: read, Timeout: cfg.timeout, Hedge: cfg.timeout / 10, MaxRows: 4, MaxBytes: 1 << 10,
	}
	inSync := n.Syncer.InSync
	if bug(ScanAsksOneOwner) {
		list.R = 1
	}
	if bug(ScanTrustsStaleReplica) {
		inSync = func(ring.Partition) bool { return true }
	}
	f.lister = coord.NewLister(list, n.disk, inSync)
	f.waiters = coord.NewWaiters(n.id, n.disk.Look, n.Nearest)
	n.AddPart(f.lister)
	n.AddPart(f.waiters)
	if _, ok := n.w.workload.(*commands); ok {
		n.Configure(n.now(), member.Settings{Uses: accessCounts{}})
	}
	n.front = f
}

func (f *frontend) install(m, site *ring.Map) {
	f.lister.Install(site)
	f.waiters.Install(m)
}

// endFrontendTick ends a tick. The commands of blocked clients whose turn has come run in ticks of their own.
func (n *node) endFrontendTick(now int64) {
	f := n.front
	n.continueLongRuns(now)
	for more := true; more && n.w.broken == nil; more = n.takeTurns(now) {
		n.StartCombined(now)
		n.Flush(now)
		n.endStoreTick()
		n.deliver()
		f.waiters.Settle()
		n.send()
		for _, page := range f.lister.Pages() {
			f.pages[page.Token](page)
			delete(f.pages, page.Token)
		}
		n.takeLongRuns(now)
		n.reset()
	}
}

// noteCombined tells the oracle of the operations that the member has combined in this tick.
func (n *node) noteCombined(now int64, token uint64, ops []wire.Op) {
	for i := range ops {
		x := &ops[i]
		if len(x.Key) == 0 || len(x.Args) == len(n.opOf(x.Key).wire(now, false).Args) {
			continue // not combined
		}
		chain := n.w.newOp(x.Code, string(x.Key))
		chain.any, chain.node, chain.begun = true, n.index, n.w.now
		n.note(x, chain)
		n.front.chains[batchIndex{token, i}] = chain
		n.w.stats.combined++
		n.w.trace("  node %d combines operations on %s into op %d", n.index, x.Key, chain.id)
	}
}

// endChain tells the oracle of the result of a combined operation.
func (n *node) endChain(d *runner.Done) {
	at := batchIndex{d.Token, d.Index}
	if chain := n.front.chains[at]; chain != nil {
		delete(n.front.chains, at)
		chain.done, chain.status, chain.result = true, d.Result.Status, d.Result
		n.w.oracle.ended(chain)
		if bug(CombinedRepliesRotated) && d.Result.Status == wire.OK {
			_, rest, _ := types.DecodeReply(d.Result.Value)
			d.Result.Value = slices.Concat(rest, d.Result.Value[:len(d.Result.Value)-len(rest)])
		}
	}
}

// crashFrontend ends what clients were waiting for at a node that has stopped.
func (n *node) crashFrontend() {
	f := n.front
	for _, chain := range f.chains { // order-free: each by itself
		chain.done, chain.status = true, wire.Uncertain
	}
	for _, b := range f.blocked {
		n.w.released(b.client)
	}
	n.front = nil
	if s, ok := n.w.workload.(*scans); ok {
		s.crashed(n)
	}
}
