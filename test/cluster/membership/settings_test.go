package membership

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/engine"
	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/resp"
	. "shoal/test/cluster"
)

func wantConfig(t *testing.T, c *redis.Client, name, value string) {
	t.Helper()
	if got, err := c.ConfigGet(Background, name).Result(); err != nil || got[name] != value {
		t.Fatalf("CONFIG GET %s answers %v, %v; want %s", name, got, err, value)
	}
}

func wantInText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func awaitDifferences(w *World, n int, nodes ...*redis.Client) {
	w.T.Helper()
	w.Eventually(5*time.Second, fmt.Sprint(n, " settings differ"), func() string {
		for _, c := range nodes {
			if got := InfoField(w.T, c, "ring", "settings_differ"); got != fmt.Sprint(n) {
				return c.String() + " counts " + got
			}
		}
		return ""
	})
}

func TestDifferingSettingsAreReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		time.Sleep(3 * time.Second)
		awaitDifferences(w, 0, all...)

		Want(t, all[1], "OK", "CONFIG", "SET", "r", 3, "maxmemory-policy", "allkeys-lru")
		awaitDifferences(w, 2, all...)
		if got := InfoField(t, all[0], "ring", "settings_differ_r"); got != "n1=2,n2=3,n3=2" {
			t.Errorf("INFO shows r as %s", got)
		}
		wantInText(t, Do(t, all[2], "RING", "STATUS").(string), ": settled\n",
			"warning: r differs between nodes: n1=2,n2=3,n3=2\n", "warning: maxmemory-policy differs")
		Want(t, all[0], "OK", "RING", "CONFIG", "SET", "r", 2, "maxmemory-policy", "noeviction")
		awaitDifferences(w, 0, all...)

		n3.Stop()
		n3.Opts.Strict, n3.Opts.W = true, 3
		all[2] = n3.Up().Client()
		awaitDifferences(w, 2, all...)
		var status struct {
			Differ []stats.SettingDifference `json:"settings_differ"`
		}
		if err := json.Unmarshal([]byte(Do(t, all[0], "RING", "STATUS", "JSON").(string)), &status); err != nil ||
			fmt.Sprint(status.Differ) != "[{strict map[n1:no n2:no n3:yes]} {w map[n1:2 n2:2 n3:3]}]" {
			t.Errorf("%v, %v", status, err)
		}
		time.Sleep(4 * time.Second) // a brief difference is not logged
		n3.Stop()
		awaitDifferences(w, 0, all[:2]...)
		wantInText(t, w.Logs.String(), "a setting differs between nodes")
	})
}

func TestQuorumsChangeLiveOnAllNodes(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Strict)
		c := n1.Client()
		Want(t, c, "OK", "RING", "PREFER", "n1") // any other coordinator than the first owner reads before it writes
		w.Together(5*time.Second, n1, n2, n3)
		wantConfig(t, c, "n", "3")
		WantError(t, c, "ERR CONFIG SET failed (possibly related to argument 'w') - argument must be between 1 and 3",
			"RING", "CONFIG", "SET", "r", 1, "w", 4)
		Want(t, c, "OK", "RING", "CONFIG", "SET", "w", 3)
		for _, x := range Clients(n1, n2, n3) {
			wantConfig(t, x, "r", "2")
			wantConfig(t, x, "w", "3")
		}
		Want(t, c, "OK", "SET", "k", "v")
		Want(t, c, 2, "WAIT", 2, 0)

		n3.Stop()
		time.Sleep(3 * time.Second)
		WantError(t, c, "NOREPLICAS", "SET", "k", "refused")
		Want(t, c, "v", "GET", "k")
		WantError(t, c, "ERR 2 of 3 nodes confirmed, but not n3 (not reachable)",
			"RING", "CONFIG", "SET", "w", 2, "r", 3)
		Want(t, c, "OK", "SET", "other", "v")
		WantError(t, c, "CLUSTERDOWN", "GET", "k")
		WantError(t, c, "CLUSTERDOWN", "SCAN", 0)
		wantInText(t, fmt.Sprint(Do(t, c, "RING", "CONFIG", "GET", "r")), "n1:map[r:3]", "n2:map[r:3]",
			"n3:not reachable")

		wantConfig(t, n3.Up().Client(), "w", "2") // a restart returns to the start-up value
	})
}

// Clients read their own writes through other nodes while R and W change between overlapping quorums, with leases.
func TestChangingQuorumsUnderLoadKeepsReadsFresh(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Clients(w.Three())
		time.Sleep(time.Second)
		Do(t, all[0], "SET", "{one coordinator}", "v")
		first := slices.IndexFunc(w.All, func(m *Machine) bool { return m.Status().Databases[0].Keys == 1 })
		var load sync.WaitGroup
		end := time.Now().Add(10 * time.Second)
		for client := range 2 {
			load.Go(func() {
				key := fmt.Sprint("{one coordinator}", client)
				for i := int64(1); time.Now().Before(end); i++ {
					time.Sleep(12 * time.Millisecond)
					if written, err := all[i%3].Incr(Background, key).Result(); err != nil || written != i {
						t.Errorf("%s: step %d wrote %d (%v)", key, i, written, err)
						return
					}
					for _, at := range []int{first, first, first, int(i+1) % 3} { // enough for the first owner to lease
						if read, err := all[at].Get(Background, key).Int64(); err != nil || read != i {
							t.Errorf("%s: step %d read %d (%v)", key, i, read, err)
							return
						}
					}
				}
			})
		}
		for i := 0; time.Now().Before(end); i++ {
			time.Sleep(2400 * time.Millisecond) // a lease needs a pull, which may be two seconds away
			if err := all[i%3].Do(Background, "RING", "CONFIG", "SET", "r", 2+i/2%2, "w", 3-i%2).Err(); err != nil {
				t.Error(err)
			}
		}
		load.Wait()
		if w.All[first].Status().Coord.LeaseReads == 0 {
			t.Error("no operation used a lease")
		}
	})
}

func TestAppendfsyncChangesLive(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", Durability(engine.No)).Up()
		c := n1.Client()
		WantError(t, c, "ERR CONFIG SET failed", "CONFIG", "SET", "appendfsync", "sometimes")
		Want(t, c, "OK", "CONFIG", "SET", "appendfsync", "always")
		Want(t, c, "OK", "SET", "a", "1")
		n1.CutPower(0)

		n1.Opts.Durability = engine.Always
		c = n1.Up().Client()
		Want(t, c, "1", "GET", "a")
		Want(t, c, "OK", "CONFIG", "SET", "appendfsync", "everysec")
		Want(t, c, "OK", "SET", "b", "2")
		time.Sleep(1500 * time.Millisecond)
		n1.CutPower(0)
		Want(t, n1.Up().Client(), "2", "GET", "b")
	})
}

func TestRewriteKeepsLiveSettings(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		written, level := make(chan []resp.InfoField, 1), new(slog.LevelVar)
		n1, _, _ := w.Three(func(o *node.Options) {
			o.LogLevel = new(slog.LevelVar)
			if o.Name == "n2" {
				o.LogLevel = level
				o.Rewrite = func(changed []resp.InfoField) error { written <- changed; return nil }
			}
		})
		c := n1.Client()
		Want(t, c, "OK", "RING", "CONFIG", "SET", "r", 3, "w", 1, "appendfsync", "one", "loglevel", "VERBOSE")
		if level.Level() != slog.LevelDebug {
			t.Errorf("n2 logs at %v", level.Level())
		}
		WantError(t, c, "ERR 1 of 3 nodes confirmed, but not n1 (The server is running "+
			"without a config file), n3 (", "RING", "CONFIG", "REWRITE")
		if got := <-written; !slices.Equal(got, []resp.InfoField{
			{Name: "appendfsync", Value: "one"}, {Name: "loglevel", Value: "verbose"},
			{Name: "r", Value: "3"}, {Name: "w", Value: "1"},
		}) {
			t.Errorf("n2 wrote %v", got)
		}
	})
}

func TestRingConfigIsProtectedLikeConfig(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		c := n1.Client()
		for i, rule := range []string{"-config|set", "-@admin", "-@dangerous"} {
			name := fmt.Sprint("user", i)
			Want(t, c, "OK", "ACL", "SETUSER", name, "on", ">pw", "+@all", rule)
			limited := n1.Client(func(o *redis.Options) { o.Username, o.Password = name, "pw" })
			WantError(t, limited, "NOPERM", "RING", "CONFIG", "SET", "w", 1)
		}
		WantError(t, c, "ERR RING does not set requirepass", "RING", "CONFIG", "SET", "RequirePass", "x")
		WantError(t, c, "ERR RING CONFIG takes", "RING", "CONFIG", "RESETSTAT")
		WantError(t, c, "ERR RING CONFIG takes", "RING", "CONFIG", "nonsense")
		WantError(t, c, "ERR syntax error", "RING", "CONFIG", "SET", "w", 1, "r")
		wantConfig(t, c, "w", "2")
		if all := fmt.Sprint(Do(t, c, "RING", "CONFIG", "GET", "*")); strings.Contains(all, "requirepass") {
			t.Errorf("the password would travel between nodes: %s", all)
		}

		n1.Stop()
		n1.Opts.Renames = [][2]string{{"CONFIG", "hidden"}}
		WantError(t, n1.Up().Client(), "ERR rename-command hides CONFIG", "RING", "CONFIG", "SET", "w", 1)
	})
}

func TestIgnoredZoneAndWeightAreReported(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three()
		n2.Stop()
		n2.Opts.Zone, n2.Opts.ZoneGiven, n2.Opts.Weight, n2.Opts.WeightGiven = "b", true, 1, true
		c := n2.Up().Client()
		time.Sleep(3 * time.Second)
		const report = `n2 was started with --zone "b", but the ring has ""`
		wantInText(t, Do(t, n1.Client(), "RING", "STATUS").(string), report)
		wantInText(t, w.Logs.String(), "n2 was started with --zone")
		wantConfig(t, c, "zone", "")
		if got := InfoField(t, c, "ring", "settings_ignored"); got != "1" {
			t.Errorf("%s settings are ignored", got)
		}

		Want(t, c, "OK", "RING", "ZONE", "n2", "b")
		Want(t, c, "OK", "RING", "WEIGHT", "n2", 2) // a deliberate change is no ignored flag
		wantConfig(t, c, "weight", "2")
		if got := InfoField(t, c, "ring", "settings_ignored"); got != "0" {
			t.Errorf("%s settings are still ignored", got)
		}
	})
}

func TestClientsInTimeoutTable(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		var blocked sync.WaitGroup
		for _, timeout := range []time.Duration{0, 5 * time.Second} {
			c := n1.Client()
			blocked.Go(func() { c.BLPop(Background, timeout, "queue") })
		}
		time.Sleep(time.Second)
		c := n1.Client()
		if got := InfoField(t, c, "clients", "clients_in_timeout_table"); got != "1" {
			t.Errorf("%s of two blocked clients have a timeout", got)
		}
		Do(t, c, "RPUSH", "queue", "a", "b")
		blocked.Wait()
	})
}
