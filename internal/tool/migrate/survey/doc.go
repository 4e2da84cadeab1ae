// Package survey examines a running Redis or Valkey before an import: which of its commands shoal lacks, what the
// importer's user may not do there, which keys cannot be imported, and how large the data is. It changes nothing.
package survey
