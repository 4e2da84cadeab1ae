// Package rowfiles lets the write-ahead log store a large collection with a small entry.
//
// Any goroutine may write the leaves of a collection to a row file, and fsync it, before the collection is stored. The
// log entry then refers to the leaves that the stored row shares with that file, and contains only the others
// (format.Filed). Together they are exactly the bytes that the entry would otherwise have had.
//
// A file means nothing until an entry refers to it. From then on it belongs to that entry's segment, and is removed
// with it. A file that no entry refers to is removed after a minute, or when the store is next opened.
package rowfiles
