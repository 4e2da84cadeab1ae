// Package room tells the subcommands that fill a cluster how much more data maxmemory allows, and how many keys the
// cluster has evicted meanwhile. It reads INFO of every node, and says which nodes it could not ask.
package room
