// Package sorted is the sorted store: a Pebble database with the data that checkpoints have moved out of the
// write-ahead log.
//
// Pebble runs without its own log and is modified only by ingesting sorted tables (tables.go), so it moves atomically
// from one state to the next. Rows are read individually, or in scans that skip corrupt blocks (store.go). Corruption
// is counted, and the affected partitions are recorded (corruption.go). Corrupt blocks are removed (repair.go), which
// leaves holes (holes.go). The rows of a partition can be hidden until they are erased (hidden.go).
// Compactions use no CPU while there is nothing to do (compactions.go).
//
// Several Stores, each with its own caller and partitions, can share one database (divide.go).
//
// A Store is not safe for concurrent use, except for building tables, Repair and the counter of Corruption. It does
// not interpret rows, or know which checkpoint it holds: the writer of the tables records that in one of their rows.
package sorted
