// Package resptest is the RESP2 and RESP3 client of the tests that look at exact replies, with their types. It shares
// no code with the server, so that a mistake cannot cancel itself out.
package resptest
