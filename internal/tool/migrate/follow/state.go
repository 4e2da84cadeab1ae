package follow

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/internal/tool/migrate/rewrite"
)

const (
	stateFile = "state.json"
	lockFile  = "lock"
	// The second format adds the fields that a release which knows only the first must not ignore.
	firstFormat, secondFormat = 1, 2
)

// state is what an import must remember across a restart. It holds no credentials.
type state struct {
	Format  int    `json:"format"`
	ID      string `json:"id"`               // names the marks and the connections
	Source  string `json:"source"`           // the address that the user gave
	Mapping string `json:"mapping"`          // --db
	Scan    bool   `json:"scan"`             // the source forbids PSYNC
	Master  string `json:"master,omitempty"` // its name, if Source is a Sentinel

	Target destination `json:"target,omitzero"` // as of the last start
	// Named says that the cluster knows the import by its ID. One that an earlier release began has no name there.
	Named bool `json:"named,omitempty"`

	// These fields need the second format.
	Match     []string `json:"match,omitempty"`
	Unslotted bool     `json:"unslotted,omitempty"` // database 0 of the target has one mark

	// Claims has the target databases that were empty when the import first needed them. The value is true once the
	// database is in import mode.
	Claims  map[int]bool  `json:"claims"`
	Streams []streamState `json:"streams"` // one for each shard

	Libraries []string `json:"libraries,omitempty"` // the function libraries that the import has loaded

	Broken string `json:"broken"` // why the import cannot continue
	Phase  phase  `json:"phase"`
}

type phase string

const (
	following phase = "following"
	verified  phase = "verified" // only the marks and the import mode remain to be removed
	finished  phase = "finished"
)

type streamState struct {
	shard
	Generation int              `json:"generation"` // counts the snapshots; 0 before the first
	History    string           `json:"history"`    // the source's replication ID; "": a snapshot is needed
	Loaded     bool             `json:"loaded"`     // the generation's snapshot is in the target
	Applied    rewrite.Position `json:"applied"`    // the checkpoint
}

// claimed returns the target databases that the import may have written to.
func (s state) claimed() (dbs []int) {
	for _, db := range slices.Sorted(maps.Keys(s.Claims)) {
		if s.Claims[db] {
			dbs = append(dbs, db)
		}
	}
	return dbs
}

// errBusy means that another process holds the state directory.
var errBusy = errors.New("another shoal import is using the state directory")

// store is a locked state directory. It is safe for concurrent use.
type store struct {
	dir  string
	lock io.Closer

	mu    sync.Mutex
	state state // its Format is 0 while no import has begun
}

func openStore(dir string) (*store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := vfs.Default.Lock(filepath.Join(dir, lockFile))
	if errors.As(err, new(*fs.PathError)) {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("%w %s", errBusy, dir)
	}
	s := &store{dir: dir, lock: lock}
	if s.state, err = readState(dir); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *store) close() { _ = s.lock.Close() } // the lock ends with the process in any case

func readState(dir string) (s state, err error) {
	path := filepath.Join(dir, stateFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	} else if err != nil {
		return s, err
	}
	if err := json.Unmarshal(text, &s); err != nil {
		return s, fmt.Errorf("%s is corrupt: %w", path, err)
	}
	if s.Format != firstFormat && s.Format != secondFormat {
		return s, fmt.Errorf("%s has format %d: use the release of shoal that began this import", path, s.Format)
	}
	return s, nil
}

// get returns the state, whose maps and slices must not be changed.
func (s *store) get() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// update changes the state durably, or not at all.
func (s *store) update(change func(*state)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.state
	next.Streams, next.Claims = slices.Clone(next.Streams), map[int]bool{}
	maps.Copy(next.Claims, s.state.Claims)
	change(&next)
	text, err := json.MarshalIndent(next, "", "  ")
	if err == nil {
		err = files.Replace(vfs.Default, s.dir, stateFile, text)
	}
	if err == nil {
		s.state = next
	}
	return err
}

// generationDir holds one snapshot of a shard and the spool of the stream that follows it.
func (s *store) generationDir(shard, generation int) string {
	return filepath.Join(s.dir, fmt.Sprintf("stream-%d-%d", shard, generation))
}

// removeGenerations deletes the directories of all generations, except the given ones.
func (s *store) removeGenerations(keep ...string) error {
	entries, err := os.ReadDir(s.dir)
	for _, e := range entries {
		var shard, generation int
		path := filepath.Join(s.dir, e.Name())
		if n, _ := fmt.Sscanf(e.Name(), "stream-%d-%d", &shard, &generation); n == 2 &&
			path == s.generationDir(shard, generation) && !slices.Contains(keep, path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}
