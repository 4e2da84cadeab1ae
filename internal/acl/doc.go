// Package acl implements the access control lists of Redis 7.4: users, their passwords, and the rules for which
// commands, keys and channels they may use. It knows commands only by the names and categories in a Catalog.
package acl
