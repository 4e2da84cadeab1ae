// Package conflict describes conflicts as clients see them, and keeps the log of those that a node has detected.
// causal.Row.Conflicts decides what a conflict is.
package conflict
