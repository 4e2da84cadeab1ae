// Package catalog holds the state that every member has in full, outside the partitions: scripts, function libraries
// and users. Libraries and users are stored in the data directory and replicated to all members. Scripts are only a
// cache, which a member refills from the others.
package catalog
