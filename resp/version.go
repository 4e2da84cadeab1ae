package resp

// ShoalVersion is the version of this release. It is the only version number in the source: the program and INFO show
// it, and the packages and the chart take it from here.
const ShoalVersion = "0.4.0"
