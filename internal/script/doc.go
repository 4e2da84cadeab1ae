// Package script runs Lua scripts as Redis 7.0 runs them: a Machine is one interpreter with Redis's sandbox and
// libraries, a Program a compiled script, and Machine.Run calls it with keys and arguments on a Space, which executes
// its commands.
//
// Lua 5.1 itself (parser, compiler, virtual machine) is github.com/yuin/gopher-lua. It differs from the original where
// Redis's scripts notice, and it bounds nothing but instructions; hence none of its libraries is used, and a program's
// syntax tree is rewritten before it is compiled, so that whatever may allocate (.., tables, their writes) goes through
// functions that count; see rewrite.go.
//
// A run costs steps and bytes, and ends with an error when either is used up (Limits), whatever the script does.
// Nothing here knows time, goroutines or the network: what a script may ask of the world comes in with Run, and what it
// did is in its Space.
package script
