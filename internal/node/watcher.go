package node

import (
	"cmp"
	"sync"
	"time"

	"shoal/internal/executor"
	"shoal/internal/sentinel"
	"shoal/internal/transport/tcp"
	"shoal/resp"
	"shoal/ring"
)

const (
	watchEvery   = 100 * time.Millisecond
	electionPoll = 10 * time.Millisecond // while a client waits for the outcome of an election
)

// watcher follows whether this node can serve, and which node is the master. It tells Sentinel clients of a new master,
// and disconnects the clients that this node has been unable to serve for a while.
type watcher struct {
	env
	executors *executor.Set
	book      *addressBook
	transport *tcp.Transport
	server    *resp.Server
	sentinel  *resp.Sentinel // nil: the node has no Sentinel port

	mu       sync.Mutex // orders observations, and the announcements that follow from them
	watch    sentinel.Watch
	stranded ring.DatabaseSet
}

// run observes until the node stops. The node must have a ring map. The clients of a merging cluster without a Sentinel
// port are never disconnected, because they may have no other address.
func (w *watcher) run() {
	if w.sentinel == nil && !w.book.current.Load().IsStandalone() {
		return
	}
	for ; !w.tasks.Stopping(); w.tasks.Sleep(watchEvery) {
		w.disconnect(w.observe().Stranded)
	}
}

// outlook returns what this node sees now.
func (w *watcher) outlook() sentinel.Outlook {
	o := w.executors.Outlook()
	known := w.book.all()
	for i := range o.Candidates {
		c := &o.Candidates[i]
		connected, _ := w.transport.Remote(c.ID) // it is never older than the address book
		c.Boot = cmp.Or(connected.Incarnation, known[c.ID].Boot)
	}
	return o
}

// observe looks at the cluster, and announces a new master.
func (w *watcher) observe() sentinel.Verdict {
	w.mu.Lock()
	defer w.mu.Unlock()
	o := w.outlook()
	v := w.watch.Observe(w.clock.Now(), &o)
	if v.Replaced != 0 && w.sentinel != nil {
		w.log.Info("Sentinel clients get a new master",
			"from", w.book.nameOf(v.Replaced), "to", w.book.nameOf(v.Master))
	}
	if m := w.book.current.Load(); w.sentinel != nil && !v.Down {
		master, _ := m.Member(v.Master)
		w.sentinel.Follow(master)
	}
	return v
}

// settled is observe, but waits for the end of an election.
func (w *watcher) settled() sentinel.Verdict {
	v := w.observe()
	for v.Electing && !w.tasks.Stopping() {
		w.tasks.Sleep(electionPoll)
		v = w.observe()
	}
	return v
}

// disconnect sends away the clients of stranded databases. Only run calls it.
func (w *watcher) disconnect(stranded ring.DatabaseSet) {
	if begun := stranded &^ w.stranded; begun != 0 {
		w.log.Warn("this node has been unable to write for several seconds, and closes its clients' connections "+
			"so that they look for another", "databases", begun.List())
	}
	w.stranded = stranded
	if stranded == 0 {
		return
	}
	const age = sentinel.StrandedAfter * time.Millisecond
	w.server.Disconnect(stranded, age)
	if w.sentinel != nil {
		w.sentinel.Disconnect(stranded, age)
	}
}

// notServing explains why clients should use another node; /servingz answers 503 with it. It is empty if this node can
// complete a write to database 0. The node must have a ring map.
func (w *watcher) notServing() string {
	if why := w.executors.Refusal(); why != "" {
		return why
	}
	switch {
	case !w.book.current.Load().IsStandalone():
		return w.executors.MissingQuorum()
	case w.settled().Down:
		return `this node reaches no leader of database 0: see "shoal strong status"`
	}
	return ""
}
