// Package wal is the store's write-ahead log. Records are appended in order, and replayed when the store opens.
//
//   - The log is a sequence of segments, of which the last is being written (log.go, segment.go). The next segment is
//     prepared in advance (spares.go).
//   - Recovery handles clean shutdowns and crashes (recover.go), and disks that lost durable data (setaside.go).
//   - A full disk is detected before a write fails (space.go).
//
// Each record states how much of the log was durable when it was written. If a record is unreadable and no later one
// says that it was durable, a crash tore it, and the log is truncated there. Otherwise the disk has lost it.
//
// Append, Rotate and Recycle must be called by one goroutine at a time; Sync is safe for concurrent use. A background
// goroutine prepares segments until Close. The log does not interpret records, and the caller tells it when a segment
// is no longer needed.
package wal
