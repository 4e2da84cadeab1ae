// Package commands tests what clients see of a cluster: commands, transactions, scripts, pub/sub and conflicts.
package commands
