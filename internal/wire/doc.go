// Package wire defines the peer protocol and its encoding: operations and results (which the RESP server uses too), the
// messages that carry them (Message), and frames, which are batches of messages.
//
// It opens no connections (internal/transport/tcp does), makes no decisions and never evaluates an operation.
package wire
