// Package backup saves a running cluster to a store, and restores or exports what it saved. It is a client of the
// cluster: it reads with SNAPSHOT and writes with VRESTORE.
//
// A destination holds backups under names that are their start times. Each is a directory with these files:
//
//	partition-00000.zst   one for each partition: a zstd stream of snapshot entries
//	catalog.zst           a zstd stream of JSON with the libraries, the merge policies and, if asked for, the users
//	manifest.json         the format number, and the size and SHA-256 of each other file
//
// The manifest is written last and removed first, so a directory without one is not a backup. Files in testdata were
// written by earlier releases, and must stay readable.
package backup
