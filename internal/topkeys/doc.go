// Package topkeys finds the largest and the busiest keys of a cluster, for TOPKEYS.
//
// A Cluster asks the Responder of each node and merges the answers. The largest keys are found by walking a snapshot of
// one replica of each partition, outside the node's lock and with pauses while clients are active. The busiest are
// found by sampling the commands of each node's clients for a few seconds. Nothing is recorded between two requests.
package topkeys
