package storage

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"shoal/internal/timeline"
	. "shoal/test/cluster"
)

func timelines(t *testing.T, l Line, command string) []timeline.Report {
	t.Helper()
	var reply struct{ Nodes []timeline.Report }
	if text := l.Ask(command).Text; json.Unmarshal([]byte(text), &reply) != nil {
		t.Fatalf("%s answers %s", command, text)
	}
	return reply.Nodes
}

func TestNodesKeepTheirHistory(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		admin, app := n1.Line(), n2.Line()
		time.Sleep(2 * timeline.Interval)
		for range 50 {
			app.Want("SET k v", "+OK")
		}
		time.Sleep(3 * timeline.Interval)
		n3.Kill()

		all := timelines(t, admin, "RING HISTORY")
		if len(all) != 3 || len(all[0].Samples) < 4 || all[2].Problem != "n3 does not answer." {
			t.Fatalf("got %+v", all)
		}
		samples, calls := all[1].Samples, 0.0
		for _, s := range samples {
			calls += s.OpsPerSecond * timeline.Interval.Seconds()
		}
		last := samples[len(samples)-1]
		if calls < 49 || calls > 51 || last.OpsPerSecond != 0 || last.Clients == 0 {
			t.Errorf("after 50 commands, n2 has recorded %+v", samples)
		}
		since := strconv.FormatInt(last.Time-1, 10)
		later := timelines(t, admin, "RING HISTORY NODE n2 SINCE "+since)
		if len(later) != 1 || len(later[0].Samples) == 0 || later[0].Samples[0].Time != last.Time {
			t.Errorf("since %s: %+v", since, later)
		}
		admin.Want("RING HISTORY NODE n9", "-ERR no node of this cluster")
		admin.Want("RING HISTORY SINCE", "-ERR the options are")
		admin.Want("RING EVENTS COUNT 501", "-ERR COUNT must be a number from 1 to 500")
	})
}

func TestNodesKeepTheirEvents(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		admin := n1.Line()
		n3.Kill()
		time.Sleep(3 * time.Second)
		admin.Want("EVAL redis.log(redis.LOG_WARNING,'noise') 0", "$nil")
		n2.Line().Want("RING BACKED-UP 0", "+OK")

		all := timelines(t, admin, "RING EVENTS")
		lostN3 := func(e timeline.Event) bool { return e.Message == "peer down" && strings.Contains(e.Details, "n3") }
		isNoise := func(e timeline.Event) bool { return e.Message == "noise" }
		for _, r := range all[:2] {
			if !slices.ContainsFunc(r.Events, lostN3) || slices.ContainsFunc(r.Events, isNoise) {
				t.Errorf("%s has the events %+v", r.Name, r.Events)
			}
		}
		latest := timelines(t, admin, "RING EVENTS NODE n2 COUNT 1")[0].Events
		if len(latest) != 1 || latest[0].Message != "a backup has succeeded" {
			t.Errorf("the latest event of n2 is %+v", latest)
		}

		admin.Want("ACL SETUSER app on nopass +@all -@admin", "+OK")
		admin.Want("AUTH app any", "+OK")
		admin.Want("RING EVENTS", "-NOPERM")
		admin.Want("RING HISTORY", "$")
	})
}

func TestRingNodeReadsSlowLogsAndInfo(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		admin, app := n1.Line(), n2.Line()
		app.Want("CONFIG SET slowlog-log-slower-than 0", "+OK")
		app.Want("ECHO \xff", "$")
		entry := admin.Ask("RING NODE n2 SLOWLOG GET 1").String()
		if !strings.Contains(entry, `*[$"ECHO" $"\xff"]`) {
			t.Errorf("the slow log of n2 ends with %s", entry)
		}
		admin.Want("RING NODE n2 SLOWLOG GET -2", "-ERR count should be")
		admin.Want("RING NODE n2 SLOWLOG RESET", "+OK")
		admin.Want("RING NODE n2 SLOWLOG LEN", ":0")
		if info := admin.Ask("RING NODE n2 INFO commandstats").Text; !strings.Contains(info, "cmdstat_echo:calls=1") {
			t.Errorf("INFO of n2 is %s", info)
		}
		for _, incomplete := range []string{"SLOWLOG", "CONFIG", "CLIENT", "SLOWLOG LEN 1"} {
			admin.Want("RING NODE n2 "+incomplete, "-ERR RING NODE takes")
		}

		admin.Want("ACL SETUSER viewer on nopass +ring +slowlog|get", "+OK")
		admin.Want("AUTH viewer any", "+OK")
		admin.Want("RING NODE n2 SLOWLOG GET", "*[")
		admin.Want("RING NODE n2 SLOWLOG RESET", "-NOPERM")
		admin.Want("RING NODE n2 INFO", "-NOPERM")
	})
}
