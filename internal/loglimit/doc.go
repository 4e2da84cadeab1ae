// Package loglimit rate-limits log messages that could otherwise flood the log, such as those that any client can
// trigger, or that every read of a corrupt block causes.
package loglimit
