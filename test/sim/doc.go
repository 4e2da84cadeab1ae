// Package sim is a deterministic simulator of a whole cluster. It runs the pure state machines of every node (packages
// coord, antientropy, handoff and ring) on in-memory stores, driven by one event queue in virtual time. A seed
// determines the configuration, the client requests and the faults of one run, called a world, bit for bit.
//
//	go test ./test/sim                                          the fixed seeds, and the directed tests
//	go test ./test/sim -run TestSeeds -seed=N                   one seed; a failure prints the whole trace
//	go test ./test/sim -run TestSeeds -seed=N -watch            also trace every message and every replica change
//	go test ./test/sim -run TestSeeds -seeds=N -from=M          N seeds from M, and N/50 seeds of each workload
//	go test ./test/sim -run Workloads -workload=scan -seeds=N   N seeds of one workload
//	go test -tags planted ./test/sim -run Planted               check that every planted bug is found
//	bash test/sim/same.sh COMMIT                                check that a refactoring changes no history
//
// # Nodes
//
// A node is composed as in the executor. In each tick it processes a batch of inputs, ends the tick of its store, and
// only then sends frames and replies. Frames are encoded and decoded by package wire. Real disks, sockets and
// goroutines are not simulated; test/cluster covers those.
//
// # Faults
//
// The adversary delays, drops, duplicates and reorders frames, stalls links, and partitions the network in one or both
// directions. It kills and pauses processes, cuts power (which loses unsynced writes), skews and sets clocks, fills
// disks, corrupts or removes rows, replaces disks, restores old backups, and trims logs that peers still need. An
// operator adds and removes nodes meanwhile. The adversary stays within the durability guarantee: it destroys at most
// W-1 of the copies that acknowledged a write, or else leaves another copy. A copy is an owner's replica or a hint.
//
// # Checks
//
// An oracle records the explicit causal history of every version, without using version vectors. It checks every stored
// row and every reply against that history. After the faults end, the replicas must converge in bounded time, and
// garbage collection must leave no tombstone, expired value, clock gap, log entry or hint.
//
// # Clients
//
// Seeds below 10^12 run the default clients. Depending on the seed, they use strings and siblings (clients.go), random
// single-key commands (anything.go), collections (elements.go), counters (counts.go), locks (locks.go) or two-key
// transactions (pairs.go).
//
// Each following range of 10^12 seeds runs one workload (workload.go). Its nodes also have the write combiner, the
// registry of blocked clients, the key lister and a Lua interpreter (frontend.go).
//
//	commands   every command with valid arguments; without faults, replies equal those of a single copy
//	scripts    a script is atomic, an aborted one writes nothing, and a lock script has one winner
//	blocking   no job and no wakeup is lost, and the client that has waited longest is served first
//	scan       SCAN returns every key that exists throughout, and none that was deleted before
//	combining  each client of a combined write gets its own reply, and its command takes effect once
//	watch      transactions that use WATCH have no write skew
//	crossslot  LMOVE and SMOVE between slots lose no element, even without their locks
//	jobs       scripts that compute their keys lose no update, and without faults never fail
//	transfers  without faults, transactions over several slots are isolated; with faults, no lock is left behind
//	longscripts  long-running scripts lose no write beside other writers, and without faults are isolated
//	renames    a heavy hash that is renamed beside its writers has one name and all fields, without faults
//	ledger     no transaction sees a part of another, on any replica, while the first two owners are partitioned
//	queue      one broken link or a clean restart repeats no job and no number
//	patching   every replica rebuilds the string that a patch stands for, and without faults no APPEND is lost
//	scriptlock a lock that a script creates in one key has one holder at a time
//	swaps      at most one compare-and-swap replaces a value, and one that fails writes nothing
//	fields     no hash field is read after its deadline, and every replica reclaims the expired ones
//	renewals   nobody gets a lock while its holder renews it on the other side of a network partition
//	absences   WATCH notices a key that was created, expired and was collected
//	evictions  an eviction leaves no part of a collection or counter, and drops no write that came after it
//	expiries   replicas shed expired values while owners are away, and lose none that a TTL change has kept
//
// Adding 10^15 to any of these seeds adds an operator who keeps changing the preferred node (prefer.go), and adding
// twice that, one who changes N (resize.go). Three times that gives the world sites, and four times that, sites with
// congested links (sites.go). Adding 10^16 to any seed makes owners take new actor IDs often, and seal the old ones
// (sealing.go).
//
// Cluster bootstrap has a separate simulation, in which nodes with empty data directories form a cluster while they
// crash, lose their data and are partitioned (bootstrap.go).
//
// # Planted bugs
//
// A check that cannot fail proves nothing. Each Bug breaks one rule in the simulated surroundings of the state
// machines, and a test requires that random seeds or a directed history find it.
package sim
