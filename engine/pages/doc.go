// Package pages stores large rows as a small head and the pages of their trees, so that reading or checkpointing a row
// costs what is touched.
//
// The head is the row's value in the sorted store. It ends with a format.PageSet, which names the pages. Each paged row
// also has a copy of that set under its name in format.SpacePaged. A checkpoint looks there to find the pages of the
// rows that it replaces, so it need not read those rows, and they may be corrupt.
//
// A row that was decoded from its head loads pages on demand, on any goroutine, through a cache (Store). A checkpoint
// writes the pages that are new and deletes those that are no longer used (Update). Old trees stay readable without
// being registered anywhere: the source of their pages gets a snapshot of the sorted store from before the deletion,
// which lasts as long as such a tree is reachable.
package pages
