// Package refusal identifies the errors that guarantee that a write was not applied anywhere, for the programs that
// check a cluster's behavior.
package refusal
