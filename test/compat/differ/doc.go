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
package main
