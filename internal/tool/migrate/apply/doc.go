// Package apply applies the commands of a Redis replication stream or append-only file to a cluster in import mode,
// each exactly once, although nodes and connections may fail and the importer may restart.
//
// Package rewrite decides what is sent. After any failure whose outcome is unknown, the Applier waits until no earlier
// write can still appear, reads the marks, and sends only what they do not cover.
package apply
