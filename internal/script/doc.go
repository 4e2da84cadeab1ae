// Package script runs Lua scripts as Redis 7.4 does. A Machine is an interpreter with Redis's sandbox, a Program is a
// compiled script, and a Library is a set of functions. Machine.Run calls one with keys and arguments on a Space, which
// executes its commands.
//
// The language is in package lua, and the libraries that do not depend on commands are in package stdlib. This package
// adds the table redis, and converts between replies and Lua values.
//
// A run fails when it exceeds its Limits, whatever the script does. The package uses no clock, goroutine or network:
// its inputs are in Run, and its effects are in the Space.
package script
