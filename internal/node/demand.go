package node

// demand measures whether clients ask, here or at a peer, for the pace of repair. A node that is being filled has no
// clients yet; but the ranges that it asks for, and the maps that it proposes, hold up those of the others.
type demand struct {
	commands    int64 // of this node's clients, when it was last looked at
	since, from int64 // when the present window began, ms, and the commands by then
	busy        bool  // in the last window: see wire.StateBusy
	peersUntil  int64 // a peer is taken to be busy
}

const (
	demandWindow = 250 // ms
	demandBusy   = 100 // commands a second: more than those who only watch a node send
)

// look takes in how many commands this node's clients have sent so far, and reports whether anybody was served since
// the last look.
func (d *demand) look(now, commands int64) (served bool) {
	if passed := now - d.since; passed >= demandWindow {
		d.busy = (commands-d.from)*1000 >= demandBusy*passed
		d.since, d.from = now, commands
	}
	served, d.commands = commands != d.commands, commands
	return served || now < d.peersUntil
}

// peerIsBusy takes in that a peer has said so.
func (d *demand) peerIsBusy(now int64) { d.peersUntil = now + demandWindow }
