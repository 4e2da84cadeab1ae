// Command chaos attacks a real cluster: `shoal serve` processes on the loopback interface, hostile clients, kill -9,
// SIGSTOP, cut and slow networks, lost disks and restored backups.
//
//	hostile         hostile bytes and hostile behaviour, at the client port and at the peer port. No node may die or
//	                stall, grow without bound or lose descriptors, and what Redis answers to such bytes shoal
//	                answers too (a redis-server is asked the same).
//	failover        nodes are killed, stopped and restarted under load: what clients see, and when, and that every
//	                acknowledged write reads back
//	repair          faults while clients write: keys that are set once, sets that grow by VGET and VSET, a few keys
//	                that are set, deleted and made to expire, and keys of sequential clients, whose every answer is
//	                judged. After each stretch replicas must become equal by themselves, and every node must answer
//	                what was acknowledged; at the end of a long run nothing may have gone on growing: memory, disk,
//	                log entries, tombstones, descriptors, goroutines
//	reads           nodes stand still, single links are cut and clocks jump, under --strict, while so much is read
//	                that coordinators answer alone. No read may show less than was acknowledged before it
//	ring            an operator's commands at random, several on top of each other, while clients write and nodes
//	                die: nodes leave and come again, weights and zones change, plans are cancelled. After each
//	                stretch all must be members, nothing may move any more, and what repair looks at is looked at
//	accept NAME     one measured story each: a node that was down, wiped or damaged, a cut, carts and queues on both
//	                sides of one, what catching up moves, what an idle node uses, what deletes leave behind; a
//	                cluster that grows without clients and with them, weights and zones, a rolling upgrade, a
//	                rollout with empty data directories, and its whole life; locks and rate limiters under faults;
//	                and, without the proxy, hostile scripts, a thousand subscribers, and what locks and counters cost
//	                beside a SET
//
// In the last four all nodes reach each other through a proxy in this program. A node announces its front's address;
// whose connection arrives there the proxy finds in the kernel's table of sockets. So each direction of each pair can
// be cut. A seed fixes the order of faults, not their moments: nothing here replays. To judge the registers of five
// nodes strictly, run with --strict: a sloppy quorum may take a write where the next one does not look.
//
// The faults of repair:
//
//	kill stop       kill -9 and SIGSTOP of a node
//	link cut        one link between two nodes, or one direction of it; a node, or a smaller side, from all others
//	slow lossy      what a node sends, or both directions of a link, is late, or some of it has to be sent again
//	storm roll      a node dies again and again while it starts; all nodes are restarted in turn
//	move            a node comes back at another address
//	full            a node's disk is full, or nearly: see disks.go for what that needs
//	wipe backup     a node loses its folder, or gets an old copy of it back
//
// smoke.sh builds it and runs the first three, short, and one story. Longer runs by hand: see the flags.
//
// Latencies are those of a machine that others use too. A process of its own sends PING to the attacked node and, at
// the same moments, to a node that nobody attacks. What the second sees is the machine's noise, and so is the share of
// the processors that other programs use: a round that was disturbed is run again. All these figures are printed.
//
// It makes no rows vanish: test/sim does. It measures no throughput.
// It needs Linux: memory and descriptors of the nodes are read from /proc.
package main
