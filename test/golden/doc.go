// Package golden manages golden files with the encodings that current and earlier versions have written: frames, rows,
// ring maps and log segments. Disks and peers hold this data, so everything in the files under testdata must stay
// readable, and no entry is ever removed.
package golden
