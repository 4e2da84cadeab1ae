// Package rewrite decides how the commands that a Redis server logs or replicates are applied to shoal, each exactly
// once.
//
// Translator turns one command into an Action. Batch groups the writes of many actions by slot, leaves out those that
// are already applied, and ends each group with a write of the slot's mark: a key that holds the stream offset of the
// last command applied in that slot. A group and its mark are one atomic operation.
//
// The package is pure. Package apply executes what it decides.
package rewrite
