// Package member is what one member of a cluster decides: the machines that coordinate, repair and move data, the
// agreement on ring maps, and how they are joined. What a boot finds on its disk, what a new ring map asks for, whose
// frames are taken in, and in which order the machines are told, is said here once. So is what it decides of
// itself and its peers: whose clock is off, when its disk has room, how fast repair may go, which copies may wait, who
// may join in whose place, and when it may leave.
//
// Package node drives a member with goroutines, a lock, a clock, a disk and sockets; test/sim drives the same member in
// virtual time. Neither joins these machines by itself, so that what the simulator proves is what runs. Machines that
// serve connections and store nothing (SCAN, blocked clients, messages) are the node's, which has them driven by
// Member.Join; they have random tests of their own, and run in test/cluster.
//
// It knows no command, no client and no address, and it is pure: time comes in as now, unix ms; what is to be sent is
// handed out.
package member
