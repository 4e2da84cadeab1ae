// Package conf reads and rewrites configuration files in the form of redis.conf: a directive and its arguments on each
// line. It does not know what directives mean.
package conf
