// Package remote connects the subcommands that move data, such as import and backup, to a cluster. They are ordinary
// clients of one node, which forwards their commands.
package remote
