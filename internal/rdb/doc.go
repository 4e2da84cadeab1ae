// Package rdb encodes and decodes Redis's RDB format: whole files, and the payloads of DUMP and FUNCTION DUMP, which
// end with a version and a checksum.
//
// It reads what Redis 2.8 to 8.x and Valkey write. Module values and arrays are recognized in files, but their content
// is skipped. It writes each value in the oldest encoding that can hold it.
//
// The package knows nothing of commands.
package rdb
