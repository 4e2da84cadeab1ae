package types

import (
	"slices"

	"shoal/internal/causal"
)

// KeepNewest is the operation of the merge policy NEWEST, from feature level 4 on. It removes the rivals that reads do
// not show, and replies with the number of conflicts that it has ended.
//
// Unlike CONFLICTS KEEP, it does not write the winner again. A new version would be newer than a third rival that has
// not arrived yet, and would survive a concurrent deletion. All owners rank rivals alike, so no two remove each other's
// winner.
const KeepNewest = 465 | Writes

var keepNewestCommand = &Command{
	Name: "conflicts|newest", Code: KeepNewest, Arity: 4, Flags: Dots, Keys: secondKey, Run: keepNewest,
}

// KeepNewestArgs returns the arguments of KeepNewest. complete says that no owner holds a write that the coordinator
// cannot see. Without it, a conflict stays if one of its losers could merge with such a write.
func KeepNewestArgs(complete bool) [][]byte {
	if complete {
		return [][]byte{[]byte("all")}
	}
	return [][]byte{[]byte("plain")}
}

// defeat is the losing versions of one conflict.
type defeat struct {
	element []byte
	dots    []causal.Dot
}

func keepNewest(c *Call) {
	c.ReadsState = true
	complete := Is(c.Args[0], "all")
	var defeats []defeat
	var event Event
	examined := 0
	for x := range c.Row.Conflicts(c.Now) {
		dots, mayMerge := x.Losers(c.Row, c.Now)
		if len(dots) > 0 && (complete || !mayMerge) {
			defeats = append(defeats, defeat{slices.Clone(x.Element), dots})
			event = eventOfWinner(x)
		}
		examined++
		if examined == maxListedConflicts {
			break
		}
	}
	c.int(int64(len(defeats)))
	if len(defeats) > 0 {
		removeLosers(c, defeats)
	}
	if event.Name != "" {
		c.event(event.Class, event.Name)
	}
}

// eventOfWinner returns the event that CONFLICTS KEEP has for the first rival, if any.
func eventOfWinner(x causal.Conflict) Event {
	if x.Rivals[0].Kind == causal.KindString {
		return Event{StringEvents, "set"}
	}
	return elementEvents[x.Kind]
}

// removeLosers replaces the losing versions, and earlier tombstones, with one tombstone.
func removeLosers(c *Call, defeats []defeat) {
	lost := map[causal.Dot]bool{}
	for _, d := range defeats {
		for _, dot := range d.dots {
			lost[dot] = true
		}
	}
	var left, gone []causal.Version
	for _, v := range c.Row.Versions {
		if lost[v.Dot] || v.IsDeletion() {
			gone = append(gone, v)
		} else {
			left = append(left, v)
		}
	}
	t := c.version(causal.KindTombstone)
	c.over(&t, gone)
	c.compose(left, []causal.Version{t})
	if c.Row.Large() {
		e := c.Row.Edit()
		for _, d := range defeats {
			e.DropVersions(d.element, d.dots)
		}
		c.After.Edited(e)
	}
}
