// Command redissuite runs Redis's own test suite against one node of a three-node cluster, and fails on a regression.
//
//	go run ./test/compat/redissuite FOLDER [UNIT ...]
//
// FOLDER holds the sources of Redis 7.0.15, with its tests. Nothing is downloaded: redis-cli, redis-benchmark,
// redis-server and tclsh must be installed. Without a UNIT (such as unit/type/hash), it runs all units that
// docs/reference/redis-suite.md lists. That page is the expected result: how many tests of each unit pass, and which
// fail and why. The failing ones are skipped, because the state that they leave behind breaks later tests.
package main
