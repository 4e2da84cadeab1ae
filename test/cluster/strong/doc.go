// Package strong tests strong databases, standalone clusters and the Sentinel protocol.
package strong
