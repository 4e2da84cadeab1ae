// Package files wraps the file system under a store so that no failure goes unnoticed.
//
//   - A failed fsync is reported at once, before its caller sees the error (files.go), because it must never be
//     retried.
//   - Small files can be written on a full disk, by releasing reserved space (ballast.go).
//   - Other programs cannot take the space that deletions need (workspace.go).
//   - Corrupt blocks of sorted tables are detected before Pebble reads them (blocks.go).
//   - Sorted tables are written and compacted with few system calls (tablewriter.go, tablereader.go).
//   - Replace, SyncDir and MakeDirs are atomic across a power failure.
//
// The package does not interpret the contents of the files.
package files
