// Package aof reads the append-only files of Redis and Valkey: the manifest of an append-only directory, and the
// commands in a file. An RDB preamble is left to package rdb.
package aof
