// Command ride is a client of ride.sh: go-redis with its own settings. It sets keys and reads them back until SIGTERM,
// and ends with status 1 if any of that failed. Arguments: host:port, plain or cluster.
package main
