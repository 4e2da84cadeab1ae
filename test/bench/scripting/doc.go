//go:build linux

// Command scripting measures the CPU time of scripts, transactions and BullMQ jobs on three shoal nodes, beside one
// redis-server and optionally an earlier build of shoal:
//
//	go run ./test/bench/scripting [-before PROGRAM] [-only REGEXP] [-rounds N]
//
// All systems run at once and take turns, and each ratio compares two systems in the same round. Clients are spread
// over all nodes. It needs redis-server, and Node.js with npm for BullMQ.
package main
