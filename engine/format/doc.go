// Package format defines the storage encodings: row names (names.go), the checksum envelope of a value (seal.go), the
// entries of a log record (entry.go), and the row that records a processed dot after its log segment is recycled
// (dotrow.go).
//
// Existing disks hold all of these, so kinds and keyspaces may be added but never redefined. The package does no I/O.
package format
