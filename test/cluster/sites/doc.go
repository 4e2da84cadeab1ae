// Package sites tests clusters in several sites, with a delay between them.
package sites
