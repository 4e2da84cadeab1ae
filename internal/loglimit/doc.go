// Package loglimit keeps a line that would come again and again from filling the log: one that anybody who can connect
// may cause, or every read of a damaged block.
package loglimit
