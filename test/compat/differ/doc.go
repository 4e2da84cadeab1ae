// Command differ sends the same random commands to a redis-server and to shoal, and compares every reply.
//
//	go run ./test/compat/differ --commands 1000000     one node and three, RESP2 and RESP3
//	go run ./test/compat/differ --seed 7 --worlds 1    repeat the world that a failure names
//	go run ./test/compat/differ --standalone           the same for strong databases
//
// A world is one test case: FLUSHALL, then a few hundred commands on a few keys. The commands run on their own, in
// MULTI or in a script, in pipelines of random length, each sent to a different node. commands.go defines the commands'
// shapes, and differences.go lists the allowed differences with their reasons. On any other difference, differ shrinks
// the world to the fewest commands that reproduce it, and prints them.
//
// It starts both servers itself. --redis names the reference: Redis 7.4, whose replies shoal follows, or Redis 8 or
// Valkey 9 for the newer commands. It leaves out the commands that the reference lacks.
//
// # The product test
//
//	go run ./test/compat/differ product --seeds 2000
//	go run ./test/compat/differ product --only mode=strong,state=all-full --shrink 1m
//
// Here a seed draws a scenario from the table in dimensions.go: a mode, a form of values, features, and a state of the
// cluster. generator.go turns it into steps, with the same forms of commands. A trial plays the steps, one at a time,
// with four clients on different nodes, each of which has a twin connection to Redis.
//
// shoal gets each request first, and Redis then gets what shoal has applied (request.go). states.go says which errors a
// state permits, and uncertain.go finds out what a request with an unknown outcome did. watch.go, blocking.go and
// tracking.go check what one client's steps do to the others. At the end, all keys are compared through every node.
//
// With sites, all clients use one of two sites: the home site, or the other one. In the other one, the keys have no
// rule, all have the rule home, all have local, or each of these cases covers a third of them. If commands run in both
// sites, scripts declare all their keys and list none, as the guarantee of docs/sites.md requires. The state applies to
// either site, and at the end the second site must return Redis's contents too.
//
// On one machine, a copy nearly always crosses between the sites before the next command. So the soak also runs two
// builds that leave out every copy: one fetches all rows, and one sends the small ones with home commands, as on a
// congested link. These runs permit an abort if a watched key was missing, and so do merging seeds with sites and paged
// values. The bound on needless aborts applies, and a build that always aborts in that case must fail.
//
// A seed determines the steps, but not the timing of the nodes. A new option changes no other draw. Consecutive seeds
// share a cluster, except after a failure or corruption. A failure prints the steps that concern its keys, and the
// commands that repeat it, alone and after the same seeds. If a request gets no reply, the nodes' logs end with the
// stacks of their goroutines, and NAME.state has each node's clients and INFO.
//
// # Live imports
//
//	go run ./test/compat/differ import --redis redis-server --runs 20 [--cluster] [--standalone]
//
// Each run sends the commands of worlds to Redis while shoal import follows it and cuts over. shoal compare must then
// find no difference. The output lists the keys that the cut-over had to copy again.
package main
