// Package plan turns the data commands of a client into operations for the coordinator.
//
// Session makes the operations of one command, in a pipeline and in a transaction alike, from the steps of its
// types.Plan. Scripts execute the same steps.
//
// The package is pure: it executes nothing and knows no connection.
package plan
