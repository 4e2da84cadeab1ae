// Package acl says who may do what: users with passwords and rules, as Redis 7.0 has them. It does not know commands,
// but for their names and categories, which a Catalog lists.
package acl
