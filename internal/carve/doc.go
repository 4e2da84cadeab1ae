// Package carve cuts many small slices and strings from few allocations.
//
// No memory is handed out twice, so a piece may be kept like any other. But it keeps its whole chunk alive, so this
// suits pieces that die at about the same time. The zero value of each type is ready for use. None is safe for
// concurrent use, or may be copied after its first use.
package carve
