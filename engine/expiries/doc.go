// Package expiries keeps the times at which rows expire, for any number of rows in a few megabytes of memory.
//
// A Timeline is a priority queue of changes: so many rows and bytes of an account expire at a time. A row that is
// replaced adds a negative change, so no write looks anything up. The recent changes are in a heap. A full heap is
// sorted in the background and written to a file, a run. Runs of similar size are merged, which cancels opposite
// changes. Of each run, memory holds the block that is due next and the one after it, which is read ahead.
//
// A Timeline can be saved together with a note of its owner. One file has the note, the changes in memory and the
// position in each run. A run is fsynced before that file names it, and is kept for as long as it does.
//
// A Timeline is not safe for concurrent use, except for WriteStaged. Its goroutines end with their task.
package expiries
