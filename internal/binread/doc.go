// Package binread reads binary fields from a byte slice, for the decoders of stored and transmitted formats.
//
// A Reader's error is sticky: after the first failure every read returns zero, so a decoder checks once, at its end.
// No input makes a Reader panic or allocate.
package binread
