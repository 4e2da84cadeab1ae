// Package tally adds up what several writers have added to a number, each by itself: whichever of their tallies meet,
// in any order and however often, the sum is right. Numbers are exact decimals.
//
// It knows no keys and no versions, and does not decide which number something was added to.
package tally
