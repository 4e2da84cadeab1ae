// Package rdb encodes and decodes the payload of Redis's DUMP and RESTORE commands: one value in RDB format, followed
// by a version and a checksum.
//
// It reads what any Redis from 2.8 on writes, except module types and hashes with field TTLs. It writes the plain
// encodings, which all those versions can read, and streams in the encoding of Redis 7.0.
//
// The package knows nothing of commands or keys.
package rdb
