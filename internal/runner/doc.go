// Package runner evaluates one wire.Op on rows, in the same way for merging and for strong databases. It contains the
// panics of commands, applies the limits on sizes, and executes the operations that are too long for a tick.
//
// It stores nothing and sends nothing. Packages coord and strong supply the rows, decide when an operation may run, and
// replicate what it has written. Both report their results as Effects.
//
// The package is pure.
package runner
