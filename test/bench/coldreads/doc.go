// Package coldreads measures how reads from a slow disk affect the clients of keys that are in memory:
//
//	go test -run xxx -bench ColdReads -benchtime 5x ./test/bench/coldreads
//
// It needs Linux.
package coldreads
