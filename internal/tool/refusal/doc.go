// Package refusal identifies the errors that guarantee that a write was not applied anywhere, for the programs that
// load data into a cluster or check its behavior.
package refusal
