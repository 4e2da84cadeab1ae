// Package secure provides TLS for clients and peers: certificates that are reloaded when their files change, a listener
// that returns connections after their handshake, and connections that an event loop can adopt.
//
// crypto/tls does the cryptography. This package limits the CPU and the number of concurrent handshakes, and adds
// non-blocking reads and writes.
package secure
