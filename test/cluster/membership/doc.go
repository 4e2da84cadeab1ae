// Package membership tests nodes that start, stop, join, leave and catch up, and the operator's commands for them.
package membership
