// Package snapshot defines what a snapshot of a partition looks like outside the node that holds it: a header, and a
// stream of entries, one for each key. Backups store that stream, so its encoding never changes.
//
// An Exporter turns entries into an RDB file.
package snapshot
