// Command ride is a client for ride.sh that uses go-redis with its default settings. It sets keys and reads them back
// until SIGTERM, and exits with status 1 if any operation failed. Its arguments are host:port, and plain or cluster.
package main
