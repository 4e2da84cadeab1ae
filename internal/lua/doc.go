// Package lua compiles and runs Lua 5.1 as Redis does, within limits on steps and memory. It contains the language
// only; package script supplies the libraries.
//
// Compile turns source text into an immutable Proto: the lexer feeds the parser, which resolves names and builds a
// syntax tree, and the generator turns the tree into instructions for a register machine. A State executes them.
//
// Go code and Lua exchange values on a stack. A GoFunction finds its arguments at the indexes 1 to State.Top, pushes
// its results and returns their number. Lua errors are Go panics that State.PCall recovers, so a method that can raise
// an error or exceed a limit must be called from a GoFunction or inside State.Protect.
//
// Calls between Lua functions use explicit frames, not the Go stack, and coroutines need no goroutines. Go recursion
// occurs only where Go code calls Lua, and its depth is limited. The package has no clock and no I/O, and tables are
// traversed in insertion order, so a script gives the same result on every node.
package lua
