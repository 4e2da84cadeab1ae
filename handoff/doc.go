// Package handoff brings data to an owner that must have it; pure machines.
//
//	Keeper    keeps hints for owners that cannot be reached, and hands them over
//	Refiller  fills a replica that is empty, or so far behind that no log can tell it what it lacks
//	Mover     proposes the maps by which a place of a partition changes hands
//	Leaver    offers the rows of a replica without a place to the owners, and deletes it when they have all
//
// The last three go by what pulls have told (antientropy.Syncer), and a fill ends in pulls. Each file begins with the
// verb of its machine: hint, fill, move, leave.
//
// The package coordinates nothing (coord asks for hints and reads them), keeps no rows, does not decide who is an
// owner, and does not keep owners equal (antientropy does).
package handoff
