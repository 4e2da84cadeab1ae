// Command luagen generates Lua 5.1 programs, runs each with EVAL on a redis-server and on shoal, and compares the
// replies, including error texts.
//
//	go run ./test/compat/luagen -from 0 -programs 100000   compare, and print a shrunk program for each difference
//	go run ./test/compat/luagen -from 7 -print             print the whole program of one seed
//
// Every program compiles and terminates. It returns a trace of its intermediate values, so a wrong value shows even if
// nothing else depends on it. Programs avoid what Lua leaves undefined: the order of pairs, addresses, the length of a
// table with holes, the sign of NaN, and the last digits of transcendental functions.
//
// The files in grammar define the programs, grammar.go describes their notation, and prelude.lua has the functions
// that record the trace. The command needs redis-server 7.0, and starts both servers itself.
package main
