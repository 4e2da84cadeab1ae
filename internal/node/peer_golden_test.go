package node

import (
	"encoding/json"
	"reflect"
	"testing"

	"shoal/internal/admin"
	"shoal/internal/conflict"
	"shoal/internal/discovery"
	"shoal/internal/member"
	"shoal/internal/snapshot"
	"shoal/internal/snapshot/online"
	"shoal/internal/strong"
	"shoal/internal/timeline"
	"shoal/internal/topkeys"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
	"shoal/test/golden"
)

// pinJSON fails if a value is encoded in a new way, or if an encoding of an earlier release no longer decodes to it.
func pinJSON[T any](t *testing.T, corpus *golden.Corpus, name string, value T) {
	t.Helper()
	today, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	for _, form := range corpus.Forms(name, today) {
		var got T
		if err := json.Unmarshal(form, &got); err != nil || !reflect.DeepEqual(got, value) {
			t.Errorf("%s: %s decodes to %+v, %v", name, form, got, err)
		}
	}
}

func TestPeerRequestsAndMetaFilesKeepTheirJSON(t *testing.T) {
	corpus := golden.Open(t, "testdata/peers.golden")
	x := ring.Member{
		ID: 7, Name: "n1", Client: "a:1", Peer: "a:2", Zone: "z", Weight: 2, State: ring.Leaving, TLS: 3, More: "m",
	}
	word := ring.BootstrapMessage{Member: x, Expect: 3, N: 3, Told: true, Leads: true, Follows: 5}
	at := discovery.Address{Boot: 9, Client: "a:1", Peer: "a:2", TLS: 3}
	pinJSON(t, corpus, "question", request{
		Bootstrap: &word, Join: &member.JoinRequest{Member: x, N: 3, Staged: true},
		Probe:    &discovery.Probe{Member: x, Boot: 9, Cluster: ring.ClusterID{1}, Epoch: 4, Members: 3, For: x},
		Holdings: true, Forced: []byte("map"), Init: true,
	})
	pinJSON(t, corpus, "answer", reply{
		Bootstrap: &word, Map: []byte("map"), Replaces: true, Retry: "later", Refused: "never", Node: 7,
		Catalog: []byte("return 1"), Addresses: addresses{7: at}, Users: []byte("users"),
	})
	pinJSON(t, corpus, "answer to a duplicate", reply{Node: 7, Duplicate: &at})
	pinJSON(t, corpus, "forwarded request", request{Holdings: true, Forward: &forwarding{To: 7, TimeoutMs: 500}})
	pinJSON(t, corpus, "forwarded reply", reply{Forwarded: &reply{Node: 7}})
	pinJSON(t, corpus, "settle request", request{Settle: &admin.SettleRequest{
		Step: admin.SettleSyncs, Epoch: 4, WaitMs: 500, Fence: admin.Fence{Name: "shard", Node: 7, Client: 3},
	}})
	pinJSON(t, corpus, "settle reply", reply{Node: 7, Settled: &member.Obstacle{Why: member.NotSynced, Peer: 8}})
	pinJSON(t, corpus, "settle request of a switch", request{Settle: &admin.SettleRequest{Databases: 2, Fsync: true}})
	pinJSON(t, corpus, "recover request", request{Recover: &admin.RecoverRequest{DB: 1, Generation: 9}})
	pinJSON(t, corpus, "report of strong databases", admin.Report{
		Strong: []strong.Status{{
			DB: 1, Role: strong.Leader, Leader: 7, Generation: 9, Lost: true, Rows: 20, Term: 2, Applied: 5,
			LastTerm: 2, LastIndex: 6, LogBytes: 80, Voters: []ring.NodeID{7}, Learners: []ring.NodeID{8},
			Serving: true, InSync: 1, Settled: true, Lag: 3,
		}},
		StrongKeys: map[int]int64{1: 5}, Conflicts: map[int]int64{2: 3},
		Switches: map[int]admin.SwitchProgress{
			1: {Step: admin.StepCopying, Copied: 2, Keys: 5, Collapsed: 1, Problem: "p"},
		},
	})
	pinJSON(t, corpus, "snapshot request", request{Snapshot: &online.Request{
		Open: &online.Opening{Partition: 3, Partial: true}, Read: "9-1", Close: "9-2",
	}})
	pinJSON(t, corpus, "snapshot reply", reply{Snapshot: &online.Reply{
		ID: "9-1", Header: &snapshot.Header{Partition: 3, Node: "n1", TakenAt: 1_700_000_000_000, Partial: true},
		Data: []byte("entries"), End: true, Err: "failed",
	}})
	logged := []conflict.Entry{{At: 9, Node: "n1", DB: 3, Key: []byte("k"), Conflict: conflict.Conflict{
		Kind: conflict.Field, Element: []byte("f"),
		Rivals: []conflict.Rival{{ID: "a:1", Value: []byte("v"), Deleted: true, Written: 7, Expiry: 8}},
	}}}
	pinJSON(t, corpus, "conflict log request", request{ConflictLog: &conflictLogRequest{Last: 5, Clear: true}})
	pinJSON(t, corpus, "conflict log reply", reply{Node: 7, ConflictLog: logged})
	pinJSON(t, corpus, metaConflictLog, logged)
	pinJSON(t, corpus, "vitals request", request{Holdings: true, Vitals: true})
	pinJSON(t, corpus, "vitals", admin.Vitals{
		Reaches: []string{"n2"}, OpsPerSecond: 1.5, P50: 2, P99: 3, Clients: 4, MaxClients: 5, MemoryBytes: 6,
		DataBytes: 7, MaxMemory: 8, Hints: 9, Conflicts: 10, ConflictsDetected: 11, Uptime: 12, LastBackup: 13,
		OutOfMemory: true, DiskFull: true, ClockOff: true, Unreadable: 14, Refusal: "why",
	})
	pinJSON(t, corpus, "top keys request", request{TopKeys: &topkeys.Request{
		User: "app", Walk: new(ring.Partition(3)), SampleMs: 1000, Count: 20,
	}})
	pinJSON(t, corpus, "top keys reply", reply{TopKeys: &topkeys.Reply{
		Keys: []topkeys.Key{{DB: 1, Name: []byte("k"), Type: "hash", Amount: 5}}, Unfinished: true, Err: "failed",
	}})
	pinJSON(t, corpus, "timeline request", request{Timeline: &timelineRequest{
		To: 7, Query: timeline.Query{SamplesAfter: new(int64(5)), Events: 20},
	}})
	pinJSON(t, corpus, "timeline reply", reply{Timeline: &timeline.Report{
		Samples: []timeline.Sample{{
			Time: 1, OpsPerSecond: 2.5, P99: 3, Clients: 4, MemoryBytes: 5, DiskBytes: 6, DiskFreeBytes: new(int64(7)),
			Hints: 8,
		}},
		Events: []timeline.Event{{Time: 1, Level: timeline.Warning, Message: "m", Details: "a=b"}},
	}})
	pinJSON(t, corpus, "slow log reply", reply{Clients: &resp.ClientReply{Slow: []resp.SlowCall{
		{ID: 1, Unix: 2, Micros: 3, Args: [][]byte{[]byte("get")}, Client: "a:1", Name: "app"},
	}}})
	progress := wire.Progress{Boot: 9, Position: 100}
	pinJSON(t, corpus, metaAddresses, addresses{7: at})
	pinJSON(t, corpus, metaPeerProgress, map[ring.NodeID]wire.Progress{7: progress})
	pinJSON(t, corpus, metaHistory, member.History{Boots: []wire.Progress{progress}, Since: 9, RolledBack: true})
	pinJSON(t, corpus, metaCopy, copyRecord{Epoch: 3, Generations: [ring.Databases]uint64{1: 9}, Isolated: true})
	pinJSON(t, corpus, metaLosses, map[ring.Partition]int64{3: 1_700_000_000_000})
}
