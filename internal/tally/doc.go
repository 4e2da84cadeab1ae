// Package tally implements a counter CRDT. It records what each writer has added to a number, so that merging tallies
// in any order, and any number of times, gives the right sum. Amounts are exact decimals.
//
// The package knows nothing of keys or versions, and does not decide which base value the increments apply to.
package tally
