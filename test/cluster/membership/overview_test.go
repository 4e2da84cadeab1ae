package membership

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	. "shoal/test/cluster"
)

type overviewProblem struct{ Node, Text string }

type clusterOverview struct {
	Keys     int64
	Problems []overviewProblem
	Nodes    []struct{ Vitals *admin.Vitals }
}

func overviewOf(t *testing.T, c *redis.Client) (v clusterOverview) {
	t.Helper()
	if err := json.Unmarshal([]byte(Do(t, c, "RING", "OVERVIEW").(string)), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestOverviewShowsRecentLoadAndDoesNotWaitForASilentNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2)
		for i := range 60 {
			Do(t, all[1], "SET", i, "v")
			time.Sleep(50 * time.Millisecond)
		}
		v := overviewOf(t, all[0])
		idle, busy := v.Nodes[0].Vitals, v.Nodes[1].Vitals
		if v.Keys != 60 || len(v.Problems) > 0 || !slices.Equal(busy.Reaches, []string{"n1", "n3"}) ||
			idle.OpsPerSecond != 0 || busy.OpsPerSecond < 15 || busy.OpsPerSecond > 21 {
			t.Errorf("%+v\nn1 %+v\nn2 %+v", v, idle, busy)
		}
		time.Sleep(3 * time.Second)
		n3.Silence()
		began := time.Now()
		v = overviewOf(t, all[0])
		// Until a node hears that the other has lost n3 too, it takes its own link for broken.
		v.Problems = slices.DeleteFunc(v.Problems, func(p overviewProblem) bool {
			return strings.HasPrefix(p.Text, "The link between") && strings.Contains(p.Text, "n3")
		})
		if took := time.Since(began); took >= time.Second || len(v.Problems) != 1 || v.Problems[0].Node != "n3" ||
			v.Nodes[2].Vitals != nil || v.Nodes[1].Vitals.OpsPerSecond != 0 {
			t.Errorf("after %v: %+v", took, v)
		}
		if plan := Do(t, all[0], "RING", "PLAN", "JSON", "CANCEL").(string); !json.Valid([]byte(plan)) {
			t.Error(plan)
		}
	})
}

func TestTopKeysCoverAllNodesAndObeyKeyPatterns(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		all := Clients(n1, n2, n3)
		other := n2.Client(func(o *redis.Options) { o.DB = 3 })
		Do(t, all[0], "ACL", "SETUSER", "shop", "on", ">pw", "~cart:*", "+@all")
		shop := n1.Client(func(o *redis.Options) { o.Username, o.Password = "shop", "pw" })
		for i := range 30 {
			Do(t, all[0], "SET", fmt.Sprint("k", i), strings.Repeat("x", 1000+100*i))
		}
		Do(t, all[0], "SET", "cart:1", "milk")
		Do(t, all[0], "SET", "expired", strings.Repeat("x", 9000), "PX", 1)
		Do(t, other, "HSET", "h", "f", strings.Repeat("x", 8000))
		time.Sleep(time.Second)

		check := func(got any, format string, values ...any) {
			t.Helper()
			if want := fmt.Sprintf(format, values...); fmt.Sprint(got) != want {
				t.Errorf("got %v, want %s", got, want)
			}
		}
		check(Do(t, all[0], "TOPKEYS", "LARGEST", "COUNT", 2), "[0 100 [[3 h hash %d] [0 k29 string %d]] []]",
			Do(t, other, "MEMORY", "USAGE", "h"), Do(t, all[0], "MEMORY", "USAGE", "k29"))
		check(Do(t, shop, "TOPKEYS", "LARGEST", "COUNT", 1), "[0 100 [[0 cart:1 string %d]] []]",
			Do(t, shop, "MEMORY", "USAGE", "cart:1"))
		Do(t, all[0], "SET", "patched", strings.Repeat("x", 20_000))
		Do(t, all[0], "SETRANGE", "patched", 5, "y")
		time.Sleep(time.Second)
		check(Do(t, all[0], "TOPKEYS", "LARGEST", "COUNT", 1), "[0 100 [[0 patched string %d]] []]",
			Do(t, all[0], "MEMORY", "USAGE", "patched"))
		WantError(t, all[0], "ERR COUNT must be a number from 1 to 100", "TOPKEYS", "LARGEST", "COUNT", 101)
		WantError(t, all[0], "ERR syntax error", "TOPKEYS", "BUSIEST", "CURSOR", 1)

		ask := func(c *redis.Client) chan any {
			reply := make(chan any, 1)
			go func() { reply <- c.Do(t.Context(), "TOPKEYS", "BUSIEST", "SECONDS", 1).Val() }()
			return reply
		}
		byAdmin, byShop := ask(n1.Client()), ask(shop)
		time.Sleep(100 * time.Millisecond)
		for _, c := range all {
			Do(t, c, "MGET", "k1", "cart:1")
			Do(t, c, "GET", "k1")
		}
		Do(t, other, "HLEN", "h")
		check(<-byAdmin, "[[0 k1 6] [0 cart:1 3] [3 h 1]]")
		check(<-byShop, "[[0 cart:1 3]]")
	})
}
