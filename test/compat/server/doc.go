// Package server starts servers for the compatibility tests, and provides a RESP2 and RESP3 client for them.
package server
