// Package member wires together the state machines of one cluster member: request coordination, anti-entropy, handoff,
// strong databases and agreement on ring maps. It defines how a member starts from its disk, how it applies a new ring
// map, which frames it accepts, and in which order the state machines are called. It also holds the policies for clock
// skew, a full disk, the repair rate limit, batching of replication messages, and joining, replacing and leaving.
//
// Package node drives a Member with goroutines, a lock, a clock, a disk and sockets. test/sim drives the same Member in
// virtual time. Neither does its own wiring, so the simulator tests what runs in production. State machines that serve
// client connections and store nothing (SCAN, blocked clients, pub/sub) belong to the driver, which adds them with
// Member.AddPart.
//
// The package is pure, and knows nothing of commands, clients or sockets. Time is passed in as now, in Unix
// milliseconds, and outgoing frames are handed to the driver.
package member
