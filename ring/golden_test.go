package ring

import (
	"reflect"
	"testing"

	corpus "shoal/test/golden"
)

// goldenMaps are maps of each form. They never change.
func goldenMaps() map[string]*Map {
	a := Member{ID: 3, Name: "a", Client: "a:6379", Peer: "a:16379", Zone: "z", Weight: 1}
	b := Member{ID: 5, Name: "b", Client: "b:6379", Peer: "b:16379", Weight: 7}
	still := &Map{
		Cluster: ClusterID{1, 2}, OriginID: ClusterID{1, 2}, Epoch: 9, N: 3, Q: 2, ContextKey: [32]byte{4},
		Members: []Member{a, b},
		Owners:  [][]NodeID{{3, 5}, {5, 3}},
	}
	later := *still
	later.OriginID, later.Link, later.Members = ClusterID{8}, 2, []Member{a, b}
	later.Members[1].More, later.Sections = "more", []Section{{1, "one"}, {7, ""}}
	moving := *still
	leaving := b
	leaving.State = Leaving
	moving.Members = []Member{a, leaving}
	moving.Owners, moving.Next = [][]NodeID{{3, 5}, {3}}, [][]NodeID{{3}, nil}
	moving.Prior, moving.Left = [][]NodeID{{3, 0}, nil}, [][]NodeID{nil, {5}}
	strong := still.AtLevel(Level3).setModes(Modes{
		0: {Mode: Strong, Generation: 77}, 3: {Mode: BecomingStrong, Attempt: 8},
		15: {Mode: BecomingMerging, Generation: 5},
	})
	preferring := still.AtLevel(Level4)
	preferring.Owners = [][]NodeID{{5, 3}, {5, 3}}
	preferring.setPreference("b")
	shrinking := still.AtLevel(Level4)
	shrinking.N, shrinking.Next = 1, [][]NodeID{{3}, {5}}
	shrinking.setSection(resizedTag, "\x03")
	sited := still.AtLevel(Level4)
	sited.N, sited.Members, sited.Owners = 2, []Member{a, b}, [][]NodeID{{3, 5}, {3, 5}}
	sited.Members[1].More = siteField(1)
	sited.setSection(sitesTag, string(Sites{
		List: []Site{{ID: 0, Name: "eu", Replicas: 1}, {ID: 1, Name: "us", Replicas: 1}},
		Move: HomeMove{To: 1, Since: 8, round: 77, handedOver: []NodeID{3}},
		Rules: SiteRules{
			{Database: 2, Prefix: "bull:", Place: AlwaysHome}, {Database: AnyDatabase, Place: AlwaysHere},
		},
	}.append(nil)))
	return map[string]*Map{
		"at rest": still, "with what a later version says": &later, "moving": &moving, "with strong databases": strong,
		"with a preferred member": preferring, "with a lowered N": shrinking, "with sites": sited,
	}
}

func TestMapsOfAllVersionsAreRead(t *testing.T) {
	c := corpus.Open(t, "testdata/maps")
	for name, m := range goldenMaps() {
		for _, form := range c.Forms("map "+name, m.Append(nil)) {
			if got, err := DecodeMap(form); err != nil || !reflect.DeepEqual(got, m) {
				t.Errorf("%s: got %+v, %v, want %+v", name, got, err, m)
			}
		}
	}
	ballot := Ballot{Round: 3, Node: 5}
	state := AcceptorState{Epoch: 10, Promised: ballot, Accepted: ballot, Value: []byte("a map")}
	for _, form := range c.Forms("acceptor", state.Append(nil)) {
		if got, err := DecodeAcceptorState(form); err != nil || !reflect.DeepEqual(got, state) {
			t.Errorf("acceptor: %+v, %v", got, err)
		}
	}
	word := AgreeMsg{Kind: AgreePromise, Epoch: 10, Ballot: ballot, Other: ballot, Value: []byte("a map")}
	for _, form := range c.Forms("word of the agreement", word.Append(nil)) {
		if got, err := DecodeAgreeMsg(form); err != nil || !reflect.DeepEqual(got, word) {
			t.Errorf("agreement: %+v, %v", got, err)
		}
	}
}
