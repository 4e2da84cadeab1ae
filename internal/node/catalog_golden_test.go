package node

import (
	"testing"

	"shoal/internal/catalog"
	"shoal/test/golden"
)

func TestCatalogRequestsKeepTheirJSON(t *testing.T) {
	corpus := golden.Open(t, "testdata/catalog.golden")
	for name, q := range map[string]catalog.Request{
		"SHA": {SHA: "abc"}, "Text": {Text: []byte("return 1")}, "Forget": {Forget: true},
		"Libraries": {Libraries: true}, "News": {LibraryEntries: []byte("[]")}, "Users": {Users: true},
		"UserNews": {UserEntries: []byte("[]")}, "Digests": {Digests: true}, "PullFrom": {SyncFrom: 1<<63 + 1},
		"KillScripts": {KillScripts: true}, "KillFunctions": {KillFunctions: true},
		"OldestScript": {OldestScript: true}, "Saves": {Saves: true}, "SaveEntries": {SaveEntries: []byte("[]")},
		"Policies": {Policies: true}, "PolicyEntries": {PolicyEntries: []byte("[]")},
	} {
		pinJSON(t, corpus, name, request{Catalog: &q})
	}
	pinJSON(t, corpus, "reply", catalog.Reply{Users: "a", Libraries: "b", Error: "c"})
	pinJSON(t, corpus, "reply with saves", catalog.Reply{Saves: "d"})
	pinJSON(t, corpus, "reply with policies", catalog.Reply{Policies: "e"})
	pinJSON(t, corpus, "script", catalog.ScriptStatus{Name: "f", Command: [][]byte{[]byte("fcall")}, Millis: 7})
}
