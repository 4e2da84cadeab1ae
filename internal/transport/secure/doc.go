// Package secure is TLS as the node speaks it, with clients and with other nodes: certificates that are read again when
// their files change, a listener that hands out connections which have shaken hands, and connections whose socket a
// loop may take over afterwards.
//
// crypto/tls does the cryptography. What is here is when it may compute, how much may be under way, and how it reads
// and writes without ever waiting.
package secure
