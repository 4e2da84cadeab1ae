// Package timeline keeps a node's recent past in memory, for RING HISTORY and RING EVENTS: an hour of samples of its
// load, and the latest lines of its log. Both are bounded, and start empty when the node starts.
package timeline
