package commands

import (
	"slices"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// Each line fills the source S and then writes to the destination D.
var writesToAnotherKey = []string{
	"set S 1; rename S D", "set S 1; renamenx S D", "set S 1; copy S D", "set S 1; copy S D replace",
	"set S 1; bitop not D S", "set S 1; mset S 2 D 2", "msetnx S 1 D 1",
	"sadd S a; sunionstore D S", "sadd S a; sinterstore D S", "sadd S a; sdiffstore D S", "sadd S a; smove S D a",
	"sunionstore D S", "zunionstore D 1 S", "sort S store D", "bitop not D S",
	"zadd S 1 a; zunionstore D 1 S", "zadd S 1 a; zrangestore D S 0 -1", "zadd S 1 a; zdiffstore D 1 S",
	"geoadd S 1 1 a; geosearchstore D S frommember a byradius 1 km", "geoadd S 1 1 a; georadius S 1 1 1 km store D",
	"rpush S 1; sort S store D", "rpush S 1; lmove S D left right", "rpush S 1 2; rpoplpush S D",
}

func TestACommandAcrossSlotsPublishesTheSameEventsAsInOneSlot(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		Want(t, n1.Client(), "OK", "CONFIG", "SET", "notify-keyspace-events", "KAn")
		subscriber := n2.Client().PSubscribe(Background, "__keyspace@0__:*")
		defer subscriber.Close()
		messages, line := subscriber.Channel(), n1.Line()
		eventsOf := func(commands, tag string) (events []string) {
			keys := strings.NewReplacer("S", tag+"S", "D", tag+"D")
			line.Ask("flushall")
			for command := range strings.SplitSeq(keys.Replace(commands), "; ") {
				line.Ask(command)
				time.Sleep(10 * time.Millisecond)
			}
			for len(messages) > 0 {
				m := <-messages
				events = append(events, strings.TrimPrefix(m.Channel, "__keyspace@0__:"+tag)+" "+m.Payload)
			}
			slices.SortStableFunc(events, func(a, b string) int { return strings.Compare(a[:1], b[:1]) })
			return events
		}
		time.Sleep(time.Second)
		for _, before := range []string{"", "set D 0; ", "set D 0 px 1; "} {
			for _, commands := range writesToAnotherKey {
				within, across := eventsOf(before+commands, "{tag}"), eventsOf(before+commands, "")
				if !slices.Equal(within, across) {
					t.Errorf("%s%s: %q across slots, and %q in one", before, commands, across, within)
				}
			}
		}
	})
}
