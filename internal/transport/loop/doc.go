// Package loop is an event loop that serves many sockets from one goroutine. It works only on Linux; elsewhere there is
// no loop, and every connection has its own goroutine.
//
// Connection code is written in blocking style and runs as a task, a coroutine of the loop. When a task waits for its
// socket or for the end of a tick, the loop switches directly to the next runnable task, without the scheduler, another
// thread or a system call. The loop polls all sockets together, runs every runnable task and then ends the cycle, so
// that all their requests share one tick.
//
// A task must never block on anything else. Code that may block runs through Conn.Outside.
package loop
