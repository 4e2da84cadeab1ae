// Package migration tests import, export, backup and restore end to end, with real processes of shoal, Redis and
// Valkey on free loopback ports.
//
// An environment variable names each outside program; without it, a program of the right version on PATH is used. A
// test whose program is missing is skipped, but fails when CI=true.
//
//	TEST_REDIS_70   redis-server 7.0
//	TEST_REDIS_74   redis-server 7.4
//	TEST_REDIS_88   redis-server 8.8
//	TEST_VALKEY     valkey-server 9
//	TEST_RCLONE     rclone, which serves S3
//
// The tests are small by default. Flags make them larger, and .ci/soak runs them at full size.
package migration
