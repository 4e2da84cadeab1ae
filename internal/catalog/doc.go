// Package catalog holds the state that every member has in full, outside the partitions: scripts, function libraries,
// merge policies, users, and the times of the last backup and BGSAVE. Scripts are only a cache, which a member refills
// from the others. The rest is stored in the data directory and replicated to all members.
package catalog
