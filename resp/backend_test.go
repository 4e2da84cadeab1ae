package resp

import (
	"errors"
	"time"

	"shoal/internal/durable"
	"shoal/internal/transport/loop"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// stubBackend is a node without keys, peers or a ring map. The backends of tests embed it, and replace the methods that
// they need.
type stubBackend struct{}

var _ Backend = stubBackend{}

var errStub = errors.New("the test's backend does not implement this")

func (stubBackend) Exec([]wire.Op, []wire.Result)                           {}
func (stubBackend) Serving() string                                         { return "" }
func (stubBackend) Ready() string                                           { return "" }
func (stubBackend) DBSize(int) (int64, wire.Result)                         { return 0, wire.Result{} }
func (stubBackend) Flush([]ring.Partition) wire.Result                      { return wire.Result{} }
func (stubBackend) CountSlot(ring.Slot) (int64, wire.Result)                { return 0, wire.Result{} }
func (stubBackend) Sample(int) (Page, wire.Result)                          { return Page{}, wire.Result{} }
func (stubBackend) Ring() *ring.Map                                         { return nil }
func (stubBackend) Self() ring.NodeID                                       { return 1 }
func (stubBackend) LockSpans() int                                          { return 1 }
func (stubBackend) Live(ring.NodeID) bool                                   { return true }
func (stubBackend) Repair(int) int                                          { return 0 }
func (stubBackend) RingCommand([]string) (string, error)                    { return "", errStub }
func (stubBackend) Links() []Link                                           { return nil }
func (stubBackend) Divergence() []PeerDivergence                            { return nil }
func (stubBackend) Digests() []PartitionDigest                              { return nil }
func (stubBackend) Info(string) []InfoField                                 { return nil }
func (stubBackend) Wait(types.Wait, []wire.Op, func() bool) Waiting         { return noTurns{} }
func (stubBackend) OrderOnDisk(_, _ []byte)                                 {}
func (stubBackend) FewestVoters(ring.DatabaseSet) int                       { return 1 }
func (stubBackend) BeginImport(ring.ImportID, ring.DatabaseSet, bool) error { return errStub }
func (stubBackend) EndImport(ring.ImportID, ring.DatabaseSet) error         { return errStub }
func (b stubBackend) ForImporter() Keyspace                                 { return b }
func (stubBackend) StrongCommand([]string) (string, error)                  { return "", errStub }
func (stubBackend) ConfigOnPeers([]string) []ConfigResult                   { return nil }

func (stubBackend) Settle(time.Duration, string, int64, func() bool) error { return errStub }

func (stubBackend) List(_, to ring.Cursor, _ int) (Page, wire.Result) {
	return Page{Next: to}, wire.Result{}
}

// Start is called only by an event loop, and inLoop replaces it.
func (stubBackend) Start([]wire.Op, []wire.Result, *loop.Conn) bool { panic(errStub) }

// AwaitFsync never reports progress.
func (stubBackend) AwaitFsync(durable.Writes, time.Duration) (<-chan durable.Progress, func()) {
	return nil, func() {}
}

// noTurns is the registration of a blocked client whose keys never get data.
type noTurns struct{}

func (noTurns) Turns() <-chan wire.Turn { return nil }
func (noTurns) HasTurn() bool           { return false }
func (noTurns) Missed(int, bool)        {}
func (noTurns) Leave() bool             { return false }
