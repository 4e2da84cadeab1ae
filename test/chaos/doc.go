// Command chaos injects faults into a real cluster of `shoal serve` processes on the loopback interface: hostile
// clients, kill -9, SIGSTOP, network partitions, slow links, lost disks and restored backups. Its subcommands are:
//
//   - hostile sends malformed input to the client port and the peer port, and misbehaves on both. No node may crash,
//     stall, grow without bound or leak descriptors, and replies must match those of a redis-server.
//   - failover kills, pauses and restarts nodes under load. It reports what clients see and when, and checks that every
//     acknowledged write can be read.
//   - repair injects faults while clients write: keys that are set once, sets that grow through VGET and VSET, a few
//     keys that are set, deleted and expired, and keys of sequential clients whose every reply is checked. After each
//     phase, replicas must converge on their own and every node must return the acknowledged writes. After a long run,
//     memory, disk, log entries, tombstones, descriptors and goroutines must have stopped growing.
//   - reads pauses nodes, cuts single links and makes clocks jump, under --strict and with enough reads that
//     coordinators answer from their leases. No read may miss a write that was acknowledged before it.
//   - ring issues random, overlapping operator commands while clients write and nodes crash: nodes leave and rejoin,
//     weights and zones change, and plans are cancelled. After each phase, all nodes must be members, no partition may
//     be moving, and the checks of repair must pass.
//   - apps runs BullMQ, list queues and transfers between accounts while it cuts single links, restarts or kills nodes,
//     or partitions the network. Link cuts and graceful restarts may lose or duplicate nothing: see package apps.
//   - standalone runs applications for a single Redis, among them BullMQ, RQ and Sidekiq, on a --standalone cluster
//     behind one address. It kills, pauses and cuts off mostly the leader, permits no anomaly, and measures how soon
//     writes resume. With --merging it runs on a merging database instead, where the checks must find anomalies.
//     With --spare all clients use a node that has no faults, and no job may be held or dropped.
//   - sentinel runs go-redis, ioredis, redis-py, redis-rb, BullMQ and Sidekiq, configured for Redis Sentinel, on a
//     --standalone cluster. Each node in turn is the master, and is killed, paused, cut off and restarted. It permits
//     no anomaly, and reports each library's longest pause. With --merging the cluster has --hide-cluster instead.
//   - sites runs sessions, a rate limiter, locks and BullMQ in both of two sites, with real client libraries. It cuts
//     the link between the sites and kills single nodes, also at once: see package sites for what must hold.
//   - endurance runs a mixed load with TTLs and eviction, on a merging and a strong database, under random faults.
//     One node is never restarted, so that a leak has time to show. It draws a chart, and nothing may keep growing.
//   - accept NAME runs and measures one scenario: a node that was down, wiped or corrupted; a network partition, with
//     carts and queues on both sides; catch-up traffic; the cost of an idle node; what deletes leave behind; growth
//     with and without clients; weights and zones; a rolling upgrade; a rollout with empty data directories; a
//     cluster's whole life cycle; locks and rate limiters under faults; and, without the proxy, hostile scripts, a
//     thousand subscribers, the cost of locks and counters compared with SET, and a fully loaded --standalone cluster
//     that runs long scripts and replaces its leader. The scenario haproxy runs deploy/haproxy/haproxy.cfg
//     under faults, replicas changes N under faults, forget removes a silent node that returns later, and busy-moves
//     removes replicas, a node and a site while workers use long queues.
//
// In the last nine, nodes reach each other through a proxy in this program. Each node advertises its proxy address,
// and the proxy identifies the dialing node from the kernel's socket table, so it can cut each direction of each link.
// A seed fixes the order of faults but not their timing, so runs cannot be replayed. Use --strict to check the
// registers of five nodes strictly, because consecutive sloppy quorums need not overlap.
//
// The faults of repair are:
//
//	kill stop    kill -9 and SIGSTOP
//	link cut     cut one link, or one direction of it; isolate a node or a minority
//	slow lossy   delay what a node sends, or both directions of a link; force retransmissions
//	storm roll   kill a node repeatedly during startup; restart all nodes in turn
//	move         restart a node at another address
//	full         fill a node's disk, or nearly: see disks.go for the requirements
//	wipe backup  erase a node's data directory, or restore an old copy of it
//
// smoke.sh builds the program, and runs short versions of the first three subcommands and one scenario. See the flags
// for longer runs.
//
// Latencies depend on the machine's other load. A separate process sends PING to the node under test and, at the same
// moments, to an undisturbed node. The latter's latency, and the CPU share of other programs, measure the noise, and a
// noisy round is repeated. All these figures are printed.
//
// chaos does not make individual rows vanish (test/sim does) or measure throughput. It needs Linux, because it reads
// the nodes' memory and descriptors from /proc.
package main
