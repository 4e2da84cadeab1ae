// Package btree is an immutable ordered map of byte strings, kept in pages: a persistent B+ tree. A change makes a new
// tree, which shares with the old one all pages but one and the nodes above it. So a tree is a picture for as long as
// anybody wants to look at it, and a change costs about the same whatever the tree holds. Several changes in a row
// cost less on a Tree.Draft.
//
// The entries of a page lie one behind the other in one piece of memory, and what their keys begin with stands there
// once. So an entry costs few bytes beside its own, and the collector sees a few pointers per page.
//
// It knows nothing of what the entries mean, never changes a byte that it has handed out, and is no store: whoever
// wants it on disk writes its pages.
package btree
