package wire

import "shoal/ring"

// Part is a pure background state machine that runs alongside the coordinator. Package member drives all
// Parts in the same way. now is in Unix milliseconds.
type Part interface {
	Up(now int64, peer ring.NodeID)                   // a peer connected
	Down(now int64, peer ring.NodeID)                 // it disconnected; no state may carry over to the next connection
	Step(now int64, from ring.NodeID, msgs []Message) // handles a peer's messages, ignoring other Parts'
	Tick(now int64)                                   // advances time and does a bounded amount of work
	Outs() []Out                                      // returns the messages to send, valid until Reset
	Reset()                                           // empties Outs
}
