// Package quotafs is a file system of a fixed size, for tests. Unlike one that only reports no free space, it counts
// what its files take, so a test sees whether deletions free space, and whether that work fits.
package quotafs
