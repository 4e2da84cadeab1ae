// Package rdb reads and writes values as Redis's DUMP and RESTORE have them: one value, in the form that it has in
// Redis's database files, with a version and a checksum behind it.
//
// Read is what any Redis from 2.8 on has written, but for modules and hashes whose fields expire. Written are the plain
// forms, which all of them can read, and streams as Redis 7.0 writes them.
//
// It knows no commands and no keys.
package rdb
