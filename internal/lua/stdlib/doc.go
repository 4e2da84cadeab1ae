// Package stdlib has the Lua libraries that Redis gives to scripts, except for the table redis: the basic functions,
// string, table, math, coroutine, bit, struct, cjson and cmsgpack. Results and error messages are those of Redis 7.0.
//
// Every function counts its steps and bytes before it works or allocates, so none can escape the limits of a run.
package stdlib
