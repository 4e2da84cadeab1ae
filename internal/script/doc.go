// Package script runs Lua scripts as Redis 7.0 does. A Machine is an interpreter with Redis's sandbox and libraries,
// and a Program is a compiled script. Machine.Run calls a program with keys and arguments on a Space, which executes
// its commands.
//
// The Lua 5.1 parser, compiler and virtual machine come from github.com/yuin/gopher-lua. Its standard library differs
// from the reference implementation and has no memory limit, so this package has its own. It also rewrites a program's
// syntax tree before compiling it, so that concatenation, table construction and table writes go through functions that
// count allocations (rewrite.go).
//
// A run fails when it exceeds its instruction or memory limit (Limits), whatever the script does. The package uses no
// clock, goroutine or network: its inputs are in Run, and its effects are in the Space.
package script
