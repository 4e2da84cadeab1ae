// Package proto reads requests and writes replies in the Redis protocol, RESP2 and RESP3.
//
// Parser splits a byte stream into commands, with the limits and error texts of Redis. It checks each length before it
// allocates memory, and takes linear time however the input is fragmented. Writer encodes replies and passes them to a
// sink in pieces of bounded size. Both take their buffers from pools, so an idle connection holds none.
//
// The package does no I/O and knows no command.
package proto
