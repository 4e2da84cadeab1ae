package plan

import (
	"bytes"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Effect says what other clients can conclude from a command's write. It decides the command's Round.
type Effect uint8

// The effects. A read has none, and a script that may write has both.
const (
	// Stores is a write of data that a later command may refer to, such as the payload of a job.
	Stores Effect = 1 << iota
	// Announces is a write that tells other clients to look at such data: a write to a list, set, sorted set or stream,
	// or the release of a lock. Removals count too, so that a removal is not sent before the push that goes with it.
	Announces
)

// effects holds the Effect of each write command, by its number.
var effects = func() (table []Effect) {
	set := func(code types.Code, e Effect) {
		n := int(code &^ types.Writes)
		table = append(table, make([]Effect, max(0, n+1-len(table)))...)
		table[n] = e
	}
	for _, cmd := range types.Commands {
		switch cmd.Help.Group {
		case "list", "set", "sorted-set", "stream":
			set(cmd.Code, Announces)
		case "scripting":
			set(cmd.Code, Stores|Announces)
		default:
			set(cmd.Code, Stores)
		}
	}
	set(types.Release, Announces)
	return table
}()

// EffectOf returns the effect of a command. A write that is not a single command is assumed to have both effects.
func EffectOf(code types.Code) Effect {
	if !code.Write() {
		return 0
	}
	if n := int(code &^ types.Writes); n < len(effects) && effects[n] != 0 {
		return effects[n]
	}
	return Stores | Announces
}

// Round says when a command of a batch is sent. A round begins when the previous one has all its results.
type Round uint8

// The rounds. The middle one is empty unless a script, or a slot of a transaction, both stores and announces.
const (
	FirstRound Round = iota
	MiddleRound
	LastRound
)

// unitEffect is what the commands of one unit do together.
type unitEffect struct {
	announces bool
	key       []byte // of its first announcement
	early     bool   // it stores something before another unit announces
}

// Rounds orders n commands so that data is stored before a later command announces it. It returns the round of each
// command, or nil if all can be sent at once, as they can if they only store or only announce.
//
// command returns the operation of command i, and its unit: a number below n that is equal for commands that must
// keep their order. A unit that announces stays in one round. The commands of other units are in the first round if
// they precede the last announcement, so nothing overtakes that announcement.
func Rounds(n int, command func(i int) (op *wire.Op, unit int)) []Round {
	units := make([]unitEffect, n)
	last, lastUnit, lastOfOthers := -1, -1, -1 // lastOfOthers is the last announcement outside lastUnit
	for i := range n {
		op, at := command(i)
		if EffectOf(op.Code)&Announces == 0 {
			continue
		}
		if u := &units[at]; !u.announces {
			u.announces, u.key = true, op.Key
		}
		if at != lastUnit {
			lastUnit, lastOfOthers = at, last
		}
		last = i
	}
	first := LastRound // the earliest round that has a write
	for i := range last {
		op, at := command(i)
		switch u, e := &units[at], EffectOf(op.Code); {
		case e&Stores == 0, at == lastUnit && i > lastOfOthers:
		case !u.announces:
			first = FirstRound
		case e&Announces != 0 || !bytes.Equal(op.Key, u.key): // EXPIRE of the list itself stores nothing
			u.early, first = true, min(first, MiddleRound)
		}
	}
	if first == LastRound {
		return nil
	}
	rounds := make([]Round, n)
	for i := range rounds {
		switch _, at := command(i); {
		case units[at].early:
			rounds[i] = MiddleRound
		case units[at].announces || i > last:
			rounds[i] = LastRound
		default:
			rounds[i] = first
		}
	}
	return rounds
}

// Rounds returns the round of each unit, or nil if all can be sent at once. All units of a slot are in the round of
// the slot's first command. A unit that only has watched keys is in the first round.
func (t *Transaction) Rounds() []Round {
	if len(t.Units) < 2 {
		return nil
	}
	ops, next := make([]*wire.Op, 0, len(t.Steps)), make([]int, len(t.Units))
	var seen Effect
	for _, s := range t.Steps {
		if !s.repeats {
			op := &t.Units[s.Unit].Ops[next[s.Unit]]
			ops, seen = append(ops, op), seen|EffectOf(op.Code)
			next[s.Unit]++
		}
	}
	if seen != Stores|Announces {
		return nil
	}
	firstInSlot := make(map[ring.Slot]int, len(t.Units))
	slots := make([]int, len(ops))
	for i, op := range ops {
		slot := ring.SlotOf(op.Key)
		if _, found := firstInSlot[slot]; !found {
			firstInSlot[slot] = i
		}
		slots[i] = firstInSlot[slot]
	}
	byCommand := Rounds(len(ops), func(i int) (*wire.Op, int) { return ops[i], slots[i] })
	if byCommand == nil {
		return nil
	}
	rounds := make([]Round, len(t.Units))
	for i := range t.Units {
		if u := &t.Units[i]; len(u.Ops) > 0 {
			rounds[i] = byCommand[firstInSlot[ring.SlotOf(u.Ops[0].Key)]]
		}
	}
	return rounds
}
