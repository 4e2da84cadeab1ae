// Package plan turns the data commands of a client into operations for the coordinator.
//
// Session makes the operations of one command from the steps of its types.Plan, for pipelines and transactions alike.
// Scripts execute the same steps. Merger then combines the operations of a pipeline that use one key, and Transaction
// those of a MULTI block that use one slot. Rounds orders both, so that a job is stored before its ID is pushed.
//
// The package is pure: it executes nothing and knows no connection.
package plan
