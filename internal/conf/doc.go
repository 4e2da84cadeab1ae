// Package conf reads and rewrites configuration files in the format of redis.conf: one directive and its arguments per
// line. It does not interpret the directives.
package conf
