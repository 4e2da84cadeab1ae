package executor

// demand measures whether this node or a peer is serving clients, which lowers the rate limit of repair. A node in its
// first full sync has no clients yet, but its requests and proposals delay the clients of others.
type demand struct {
	commands    int64 // of this node's clients, at the last observation
	since, from int64 // when the current window began, in ms, and the command count then
	busy        bool  // in the last window: see wire.StateBusy
	peersUntil  int64 // until then, a peer counts as busy
}

const (
	demandWindow = 250 // ms
	demandBusy   = 100 // commands per second; more than monitoring sends
)

// observe takes the number of commands that this node has received, and reports whether any client was served since the
// last call.
func (d *demand) observe(now, commands int64) (served bool) {
	if passed := now - d.since; passed >= demandWindow {
		d.busy = (commands-d.from)*1000 >= demandBusy*passed
		d.since, d.from = now, commands
	}
	served, d.commands = commands != d.commands, commands
	return served || now < d.peersUntil
}

// peerIsBusy records that a peer is serving clients.
func (d *demand) peerIsBusy(now int64) { d.peersUntil = now + demandWindow }
