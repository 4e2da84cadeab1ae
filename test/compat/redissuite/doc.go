// Command redissuite runs Redis's own test suite against one node of a three-node cluster, and fails on a regression.
//
//	go run ./test/compat/redissuite DIR [UNIT ...]
//
// DIR holds the sources of Redis 7.4, and is not changed. Nothing is downloaded: tclsh must be installed, and redis-cli
// and redis-benchmark must be in DIR/src or in PATH. Without a UNIT (such as unit/type/hash), all units run.
//
// docs/reference/redis-suite.md is the expected result: how many tests of each unit pass, and which fail and why. It
// also says what the runner skips and adapts.
//
// DIR may hold the sources of Valkey 8.0 instead. The runner then needs valkey-cli and valkey-benchmark, and expects
// the results of docs/reference/valkey-suite.md.
package main
