package timeline

import (
	"context"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestHistoryKeepsOneHour(t *testing.T) {
	for _, c := range []struct{ step, want int }{{10_000, 360}, {60_000, 60}, {1, 360}} {
		var h History
		for i := range 1000 {
			h.Add(Sample{Time: int64((i + 1) * c.step)})
		}
		if got := h.After(0); len(got) != c.want || got[len(got)-1].Time != int64(1000*c.step) {
			t.Errorf("with a sample every %d ms, %d are kept, want the last %d", c.step, len(got), c.want)
		}
		if got := h.After(int64(998 * c.step)); len(got) != 2 {
			t.Errorf("%d samples follow the third last", len(got))
		}
	}
}

func TestHistoryStaysInOrderWhenTheClockIsSetBack(t *testing.T) {
	var h History
	for _, at := range []int64{10, 20, 30, 15} {
		h.Add(Sample{Time: at})
	}
	if got := h.After(0); !reflect.DeepEqual(got, []Sample{{Time: 10}, {Time: 15}}) {
		t.Errorf("got %v", got)
	}
}

func TestAFrequentEventLeavesRoomForOthers(t *testing.T) {
	var l Events
	l.Add(Event{Message: "rare"})
	for i := range 2 * MaxEvents {
		l.Add(Event{Time: int64(i), Message: "frequent"})
	}
	got := l.Last(MaxEvents)
	if len(got) != maxRepeats+1 || got[0].Time != 2*MaxEvents-1 || got[maxRepeats].Message != "rare" {
		t.Errorf("got %v", got)
	}
	for i := range MaxEvents {
		l.Add(Event{Message: strconv.Itoa(i)})
	}
	if got := l.Last(2 * MaxEvents); len(got) != MaxEvents || got[MaxEvents-1].Message != "0" {
		t.Errorf("%d events are kept, and the oldest is %v", len(got), got[len(got)-1])
	}
}

func TestLogLinesBecomeEvents(t *testing.T) {
	var events Events
	var out strings.Builder
	warnings := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn}))
	log := Recording(warnings, &events, func() int64 { return 7 })
	log.Debug("detail")
	log.With("db", 3).Info("peer up", "key", []byte("a\xff"), "why", "two words")
	log.WarnContext(Unrecorded(context.Background()), "from a script")
	log.Error("x" + strings.Repeat("é", maxText))

	got := events.Last(MaxEvents)
	if len(got) != 2 || got[1] != (Event{7, Info, "peer up", `db=3 key="a\xff" why="two words"`}) {
		t.Fatalf("got %v", got)
	}
	if long := got[0]; long.Level != Error || len(long.Message) > maxText+len("…") || !utf8.ValidString(long.Message) {
		t.Errorf("a long error became %v", long)
	}
	if text := out.String(); strings.Contains(text, "peer up") || !strings.Contains(text, "from a script") {
		t.Errorf("a log of warnings got %s", text)
	}
}
