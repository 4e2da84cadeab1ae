package sim

import (
	"slices"
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// blocking is the workload of job queues. Producers push jobs, and consumers take them with blocking commands. It
// checks that:
//   - no acknowledged job is lost, except by a pop whose outcome its client does not know;
//   - without faults and ring changes, no job is given to two consumers;
//   - once the faults have ended, no consumer stays blocked on a queue that has a job;
//   - on a list or sorted set, the consumer that has waited longest is served first, even if the coordinator changed.
type blocking struct {
	w         *World
	queue     *queueType
	pushed    map[string]*operation // by job
	taken     map[string]*operation // by job
	uncertain int                   // pops that may have taken a job without a reply
	hasGroup  bool
}

// queueType has the commands of one kind of queue.
type queueType struct {
	push func(w *World, key, job string) *operation
	pop  func(w *World, keys []string, timeoutMs int) *operation
}

const (
	producers     = 2 // the first clients; the others consume
	consumerGroup = "g"
	// wakeupBound is how long, in ms, a consumer of a healed cluster may stay blocked although there is a job. It
	// covers the periodic search for a new coordinator and an unused turn, but not the refresh of all registrations.
	wakeupBound = 2500
)

func popFrom(name string) func(*World, []string, int) *operation {
	return func(w *World, keys []string, timeoutMs int) *operation {
		seconds := strconv.FormatFloat(float64(timeoutMs)/1000, 'f', -1, 64)
		return w.newCommand(name, append(slices.Clone(keys), seconds)...)
	}
}

var (
	listQueue = &queueType{
		push: func(w *World, key, job string) *operation { return w.newCommand("rpush", key, job) },
		pop:  popFrom("blpop"),
	}
	sortedSetQueue = &queueType{
		push: func(w *World, key, job string) *operation { return w.newCommand("zadd", key, job[1:], job) },
		pop:  popFrom("bzpopmin"),
	}
	streamQueue = &queueType{
		push: func(w *World, key, job string) *operation { return w.newCommand("xadd", key, "*", "job", job) },
		pop: func(w *World, keys []string, timeoutMs int) *operation {
			return w.newCommand("xreadgroup", "group", consumerGroup, "c", "count", "1",
				"block", strconv.Itoa(timeoutMs), "noack", "streams", keys[0], ">")
		},
	}
)

// shapeBlocking keeps frames in order, as TCP does: a registration is only repeated when its connection breaks.
func shapeBlocking(c *Config, r *random) bool {
	c.wild, c.jumps, c.clients, c.load = false, 0, producers+r.between(2, 5), min(c.load, 3000)
	return !c.force
}

func startBlocking(w *World) workload {
	b := &blocking{w: w, pushed: map[string]*operation{}, taken: map[string]*operation{}}
	b.queue = []*queueType{listQueue, listQueue, sortedSetQueue, streamQueue}[w.rand.below(4)]
	w.keys = []string{"{jobs}a", "{jobs}b"}
	if b.queue == streamQueue {
		w.keys = w.keys[:1]
	}
	return b
}

func (b *blocking) createGroup() *operation {
	return b.w.newCommand("xgroup|create", b.w.keys[0], consumerGroup, "0", "mkstream")
}

func (b *blocking) push(key string) *operation {
	job := b.w.nextValue()
	b.pushed[job] = b.queue.push(b.w, key, job)
	return b.pushed[job]
}

func (b *blocking) draw(c *client) []*operation {
	w, r := b.w, b.w.rand
	switch {
	case b.queue == streamQueue && !b.hasGroup && c.index == 0:
		return []*operation{b.createGroup()}
	case b.queue == streamQueue && !b.hasGroup, c.index < producers && r.percent(70):
		return nil
	case c.index < producers:
		return []*operation{b.push(w.keys[r.below(len(w.keys))])}
	}
	timeout := 0
	if r.percent(60) {
		timeout = r.between(10, 400)
	}
	if b.queue == streamQueue && r.percent(20) {
		return []*operation{w.newCommand("xread", "block", strconv.Itoa(timeout), "streams", w.keys[0], "$")}
	}
	return []*operation{b.queue.pop(w, w.keys[r.below(len(w.keys)):], timeout)}
}

func (b *blocking) ended(op *operation) {
	cmd := op.code.Command()
	if cmd == nil || cmd.Wait == nil {
		b.hasGroup = b.hasGroup || op.status == wire.OK || op.status == wire.Failed
		return
	}
	if op.status == wire.Uncertain && op.code.Write() {
		b.uncertain++
	}
	if op.status != wire.OK {
		return
	}
	if op.client != nil && op.result.Missed() && !op.turn {
		b.w.nodes[op.node].block(op)
	}
	for _, job := range valuesIn(&op.result) {
		if push := b.pushed[job]; push == nil || push.done && push.result.Refused() {
			b.w.fail("invention: op %d returns job %s, which was not pushed", op.id, job)
		}
		if !op.code.Write() {
			continue // XREAD takes nothing
		}
		if was, cfg := b.taken[job], &b.w.cfg; was != nil && !cfg.faults && !cfg.fulls && cfg.moves == 0 {
			b.w.fail("job taken twice: %s by op %d and by op %d", job, was.id, op.id)
		}
		b.taken[job] = op
	}
}

// blockedClients lists the blocked clients of all nodes.
func (b *blocking) blockedClients() (all []*blockedClient) {
	for _, n := range b.w.nodes {
		if n.front != nil {
			all = append(all, n.front.blocked...)
		}
	}
	return all
}

func (b *blocking) settled() {
	w := b.w
	w.advance(w.now + wakeupBound + w.cfg.leftOutFor())
	if b.queue == streamQueue {
		// The group may not exist yet. An error only says that it does.
		create := b.createGroup()
		w.submit(w.members()[0], create)
		w.advance(w.now + w.cfg.timeout)
	}
	for _, key := range w.keys {
		waiting := slices.ContainsFunc(b.blockedClients(), func(x *blockedClient) bool { return x.takesFrom(key) })
		for w.broken == nil {
			op := w.askAny(b.queue.pop(w, []string{key}, 0))
			if op.result.Missed() {
				break
			}
			if waiting {
				w.fail("lost wakeup: a client is blocked on %s, which has job %s", key, valuesIn(&op.result))
			}
		}
	}
	b.checkNoneLost()
	b.serveInOrder()
}

// checkNoneLost runs when the queues are empty.
func (b *blocking) checkNoneLost() {
	var lost []string
	for job, push := range b.pushed { // order-free: sorted below
		if push.done && push.status == wire.OK && b.taken[job] == nil {
			lost = append(lost, job)
		}
	}
	slices.Sort(lost)
	if len(lost) > b.uncertain {
		b.w.fail("lost jobs: no consumer got %s, and only %d pops have an unknown outcome", lost, b.uncertain)
	}
}

// serveInOrder pushes one job at a time until no client is blocked. All consumers wait for the last key.
func (b *blocking) serveInOrder() {
	w, key := b.w, b.w.keys[len(b.w.keys)-1]
	for before := b.blockedClients(); len(before) > 0 && w.broken == nil; before = b.blockedClients() {
		w.askAny(b.push(key))
		limit := w.now + wakeupBound + w.cfg.leftOutFor()
		for w.now < limit && w.broken == nil && !served(before, key) {
			w.advance(w.now + 10)
		}
		if !served(before, key) {
			w.fail("lost wakeup: a job was pushed to %s, and its blocked clients still wait", key)
		}
		for _, x := range before {
			for _, y := range before {
				near := w.cfg.siteOfClient(x.client.index) == w.cfg.siteOfClient(y.client.index)
				if x.ended && !y.ended && near && x.takesFrom(key) && y.since < x.since && b.queue != streamQueue {
					w.fail("served out of order: client %d is served before client %d, which has waited %d ms longer",
						x.client.index, y.client.index, x.since-y.since)
				}
			}
		}
	}
}

// served reports whether one new job has woken all clients that only read, and one of those that take it.
func served(clients []*blockedClient, key string) bool {
	takers, woken := 0, 0
	for _, x := range clients {
		switch {
		case x.takesFrom(key):
			takers++
			if x.ended {
				woken++
			}
		case !x.ended:
			return false
		}
	}
	return takers == 0 || woken > 0
}

// blockedClient is a client whose command found nothing and waits at its node, as in the executor.
type blockedClient struct {
	client   *client
	code     types.Code
	what     types.Wait
	id       uint64 // at the node's coord.Waiters
	since    int64  // by the node's wall clock
	deadline int64  // virtual time; 0 means no timeout
	running  bool   // its command is under way
	ended    bool
}

func (x *blockedClient) takesFrom(key string) bool {
	return x.code.Write() && slices.ContainsFunc(x.what.Keys, func(k []byte) bool { return string(k) == key })
}

// block makes the client of an operation wait. It registers in a later tick, so a push may come in between.
func (n *node) block(op *operation) {
	x := &blockedClient{client: op.client, code: op.code, what: op.code.Command().Wait(op.args, op.result.Value)}
	// Half of the clients retry as if their keys were in several slots.
	x.what.Joint = op.client.index%2 == 0
	if x.what.Timeout > 0 {
		x.deadline = n.w.now + x.what.Timeout
	}
	x.client.waiting++
	n.w.stats.blocked++
	n.front.blocked = append(n.front.blocked, x)
	n.later(func(now int64) {
		x.since = n.wall()
		if x.id = n.front.waiters.Wait(now, x.what); x.id == 0 {
			n.w.fail("cannot block: node %d refuses to let client %d wait", n.index, x.client.index)
		}
		n.w.trace("client %d blocks at node %d as waiter %d", x.client.index, n.index, x.id)
	})
}

func (n *node) unblock(now int64, x *blockedClient) {
	n.w.trace("client %d is no longer blocked", x.client.index)
	n.front.waiters.Leave(now, x.id)
	n.front.blocked = slices.DeleteFunc(n.front.blocked, func(y *blockedClient) bool { return y == x })
	x.ended = true
	n.w.released(x.client)
}

// expireBlocked ends the waits that have timed out. A command that is under way runs to its end first.
func (n *node) expireBlocked(now int64) {
	for _, x := range slices.Clone(n.front.blocked) {
		if x.deadline != 0 && n.w.now >= x.deadline && x.id != 0 && !x.running {
			n.unblock(now, x)
		}
	}
}

// takeTurns runs the commands of the blocked clients whose turn has come, and reports whether there are any.
func (n *node) takeTurns(now int64) bool {
	turns := n.front.waiters.Turns()
	for _, t := range turns {
		i := slices.IndexFunc(n.front.blocked, func(x *blockedClient) bool { return x.id == t.ID })
		if i < 0 {
			continue // it has left
		}
		x := n.front.blocked[i]
		op := n.w.newOp(x.code, string(x.what.Keys[t.Key]))
		op.any, op.turn, op.args = true, true, x.what.RetryArgs(x.what.Keys[t.Key])
		op.node, op.begun, op.client = n.index, n.w.now, x.client
		op.then = func() { n.turnEnded(x, op) }
		x.running = true
		x.client.waiting++
		n.w.trace("client %d has its turn: op %d on key %s", x.client.index, op.id, op.key)
		token, ops := n.batch([]*operation{op})
		n.Exec(now, token, ops)
	}
	return len(turns) > 0
}

func (n *node) turnEnded(x *blockedClient, op *operation) {
	x.running = false
	if r := op.result; (r.Missed() || r.Refused()) && (x.deadline == 0 || n.w.now < x.deadline) {
		n.front.waiters.Missed(n.now(), x.id, r.Refused())
		return
	}
	n.unblock(n.now(), x)
}
