// Package libm computes the mathematical functions for which a script would notice the difference between Go's math
// package and the C library that Redis uses.
//
// Go's Log10(1000) is slightly less than 3, and its Pow loses several bits. The functions here work with about 68 bits
// and round once, so exact results are exact, and nearly all others are the nearest float64. They also give a NaN the
// sign that it has on x86-64 Linux, because Lua prints that sign.
package libm
