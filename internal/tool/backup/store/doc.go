// Package store keeps named files in a directory or under a prefix of an S3 bucket. It knows nothing of their content.
package store
