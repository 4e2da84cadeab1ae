package coord

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// listWorld holds the listers of three owners of one partition, and of a member that owns nothing. Items are delivered
// at once.
type listWorld struct {
	t       *testing.T
	now     int64
	ids     []ring.NodeID
	listers []*Lister
	keys    []keyStore // by lister
	inSync  []bool
	mute    map[ring.NodeID]bool // connected, and does not answer
	pages   []Page
	asked   int // requests sent
}

// keyStore is a store that knows only names and kinds.
type keyStore struct {
	replica causal.Replica
	kinds   map[string]causal.Kind
	unready bool // it sorts its rows
	corrupt bool
	looked  int
}

func (s *keyStore) Replica(ring.Partition) *causal.Replica { return &s.replica }

func (s *keyStore) List(
	_ ring.Partition, from ring.Cursor, limit, _ int, _ int64, fn func(ring.Cursor, []byte, causal.Kind),
) (ring.Cursor, bool, error) {
	if s.unready || s.corrupt {
		err := error(nil)
		if s.corrupt {
			err = errors.New("checksum")
		}
		return from, false, err
	}
	var keys []string
	for key := range s.kinds {
		if placeOf(key) >= from {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b string) int { return int(placeOf(a)) - int(placeOf(b)) })
	for i, key := range keys {
		if i == limit {
			return placeOf(key), false, nil
		}
		s.looked++
		fn(placeOf(key), []byte(key), s.kinds[key])
	}
	return from, true, nil
}

func placeOf(key string) ring.Cursor { return ring.CursorOf(ring.SlotOf([]byte(key)), []byte(key)) }

func newListWorld(t *testing.T) *listWorld {
	x := &listWorld{t: t, now: 1_000_000, mute: map[ring.NodeID]bool{}, inSync: []bool{true, true, true, true}}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 1, member(1))
	for id := ring.NodeID(2); id <= 4; id++ {
		var err error
		if m, err = m.WithMember(member(id)); err != nil {
			t.Fatal(err)
		}
	}
	x.ids = append(append(x.ids, m.OwnersOf(0)...), m.Fallbacks(0)...)
	x.keys = make([]keyStore, len(x.ids))
	for i, id := range x.ids {
		x.keys[i].kinds = map[string]causal.Kind{}
		l := NewLister(ListConfig{Self: id, R: 2, Timeout: 1000, Hedge: 100, MaxRows: 50, MaxBytes: 1 << 20},
			&x.keys[i], func(ring.Partition) bool { return x.inSync[i] })
		l.Install(m)
		for _, peer := range x.ids {
			if peer != id {
				l.Up(x.now, peer)
			}
		}
		x.listers = append(x.listers, l)
	}
	return x
}

// put gives a key to some owners.
func (x *listWorld) put(key string, owners ...int) {
	for _, i := range owners {
		x.keys[i].kinds[key] = causal.KindString
	}
}

func (x *listWorld) settle() {
	for moved := true; moved; {
		moved = false
		for i, l := range x.listers {
			x.pages = append(x.pages, l.Pages()...)
			outs := slices.Clone(l.Outs())
			l.Reset()
			for _, o := range outs {
				if o.Msg.Kind == wire.MsgList {
					x.asked++
				}
				moved = true
				if !x.mute[o.To] {
					x.listers[slices.Index(x.ids, o.To)].Step(x.now, x.ids[i], []wire.Message{o.Msg})
				}
			}
		}
	}
}

func (x *listWorld) wait(ms int64) {
	x.now += ms
	for _, l := range x.listers {
		l.Tick(x.now)
	}
	x.settle()
}

// page asks for a page, which must come at once if it is to come.
func (x *listWorld) page(at int, from ring.Cursor, limit int) (Page, bool) {
	x.pages = nil
	x.listers[at].List(x.now, 7, 3, 0, from, limit)
	x.settle()
	if len(x.pages) == 0 {
		return Page{}, false
	}
	return x.pages[0], true
}

func show(p Page) (out string) {
	for _, k := range p.Keys {
		out += string(k.Name)
		if !k.Sure {
			out += "?"
		}
		out += " "
	}
	return fmt.Sprint(out, p.Done)
}

// A page has every key that any of R owners has, on any node and for any page size. Keys on which they differ are
// marked.
func TestAPageHasTheKeysOfAllAnsweringOwners(t *testing.T) {
	for limit := 1; limit <= 40; limit += 13 {
		for at := range 4 {
			x := newListWorld(t)
			want := map[string]bool{}
			for i := range 30 {
				key := fmt.Sprint("key", i)
				x.put(key, i%3, (i+1)%3) // W owners
				want[key] = true
			}
			from, last := ring.Cursor(0), ring.Cursor(0)
			for done := false; !done; {
				p, ok := x.page(at, from, limit)
				if !ok || p.Status != wire.OK || p.Token != 7 || p.Index != 3 || !p.Done && p.Next <= from ||
					len(p.Keys) > 2*limit {
					t.Fatalf("page %+v from %d", p, from)
				}
				for _, k := range p.Keys {
					place := placeOf(string(k.Name))
					if place < last || !want[string(k.Name)] || !p.Done && place >= p.Next {
						t.Fatalf("%s is out of order or comes again", k.Name)
					}
					delete(want, string(k.Name))
					last = place
				}
				from, done = p.Next, p.Done
			}
			if len(want) > 0 {
				t.Fatalf("asked at %d by %d: %v are missing", at, limit, want)
			}
		}
	}
}

func TestOwnersThatDifferMakeAKeyUnsure(t *testing.T) {
	x := newListWorld(t)
	x.put("same", a, b, c)
	x.put("one", a)
	x.put("kind", a, b)
	x.keys[b].kinds["kind"] = causal.KindHash
	x.put("corrupt", a, b)
	x.keys[a].kinds["corrupt"], x.keys[b].kinds["corrupt"] = causal.KindTombstone, causal.KindTombstone
	p, _ := x.page(a, 0, 50)
	for _, k := range p.Keys {
		if k.Sure != bytes.Equal(k.Name, []byte("same")) {
			t.Errorf("%s: sure %v", k.Name, k.Sure)
		}
	}
	if len(p.Keys) != 4 {
		t.Errorf("%s", show(p))
	}
}

// An owner that cannot list its keys is skipped while R others can. Below R the result is an error.
func TestFewerThanROwnersAreAnError(t *testing.T) {
	for name, fail := range map[string]func(x *listWorld, i int){
		"gone": func(x *listWorld, i int) {
			for _, l := range x.listers {
				l.Down(x.now, x.ids[i])
			}
		},
		"not in sync": func(x *listWorld, i int) { x.inSync[i] = false },
		"full sync":   func(x *listWorld, i int) { x.keys[i].replica.Syncing = true },
		"corrupt":     func(x *listWorld, i int) { x.keys[i].corrupt = true },
	} {
		t.Run(name, func(t *testing.T) {
			x := newListWorld(t)
			x.put("k", a, b, c)
			fail(x, b)
			if p, ok := x.page(d, 0, 10); !ok || show(p) != "k true" {
				t.Fatalf("one of three: %v %+v", ok, p)
			}
			fail(x, c)
			if p, ok := x.page(d, 0, 10); ok {
				t.Fatalf("two of three: %+v", p)
			}
			x.wait(10)
			if len(x.pages) > 0 {
				t.Fatal("who may be back in a moment is not waited for")
			}
			x.wait(500)
			if len(x.pages) != 1 || x.pages[0].Status != wire.ClusterDown {
				t.Fatalf("%+v", x.pages)
			}
			if x.listers[d].Busy(x.now) {
				t.Fatal("a page that has ended is kept")
			}
		})
	}
}

func TestAnOwnerThatComesBackInTimeEndsThePage(t *testing.T) {
	x := newListWorld(t)
	x.put("k", a, b, c)
	x.inSync[b], x.inSync[c] = false, false
	x.page(a, 0, 10)
	x.inSync[c] = true
	x.wait(10)
	if len(x.pages) != 1 || show(x.pages[0]) != "k true" {
		t.Fatalf("%+v", x.pages)
	}
}

func TestALateOwnerIsHedgedAround(t *testing.T) {
	x := newListWorld(t)
	x.put("k", a, b, c)
	x.mute[x.ids[b]] = true
	if _, ok := x.page(a, 0, 10); ok || x.asked != 1 {
		t.Fatalf("%d questions", x.asked)
	}
	x.wait(50)
	if x.asked != 1 {
		t.Fatalf("%d questions before a hedge is due", x.asked)
	}
	x.wait(50)
	if len(x.pages) != 1 || show(x.pages[0]) != "k true" || x.asked != 2 {
		t.Fatalf("%+v after %d questions", x.pages, x.asked)
	}
}

// While an owner sorts its rows, the page makes no progress.
func TestAPageWaitsWhileAnOwnerSorts(t *testing.T) {
	x := newListWorld(t)
	x.put("k", a, b, c)
	x.keys[b].unready = true
	if p, ok := x.page(a, 5, 10); !ok || p.Done || p.Next != 5 || len(p.Keys) > 0 {
		t.Fatalf("%+v", p)
	}
	if !x.listers[b].Busy(x.now) {
		t.Fatal("it would not hurry")
	}
}

func TestAnOwnerThatReconnectsCountsOnceTowardAPage(t *testing.T) {
	x := newListWorld(t)
	x.put("k", b, c)
	x.mute[x.ids[b]] = true
	x.page(d, 0, 10)
	x.listers[d].Down(x.now, x.ids[a])
	x.listers[d].Up(x.now, x.ids[a])
	x.wait(100)
	if len(x.pages) != 1 || show(x.pages[0]) != "k? true" {
		t.Fatalf("%+v", x.pages)
	}
}
