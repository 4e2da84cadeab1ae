package online

import (
	"errors"
	"io"
	"time"

	"shoal/internal/rdb"
	"shoal/internal/sleep"
	"shoal/internal/snapshot"
	"shoal/ring"
)

// Contents says what an RDB file holds besides the keys.
type Contents struct {
	Release   string   // of this program
	Libraries [][]byte // the code of the function libraries
	NoKeys    bool
}

const (
	// An export holds back this much of a partition, so that it can read the partition again if its owner fails.
	heldBytes      = 8 << 20
	leastWrite     = 64 << 10
	exportAttempts = 5
	exportPause    = time.Second
)

// Export writes an RDB file of all partitions.
func (c *Cluster) Export(out io.Writer, contents Contents) (snapshot.Exported, error) {
	x := export{cluster: c, out: out}
	x.file, x.held = snapshot.BeginExport(nil, rdb.ForRedis, contents.Release, contents.Libraries)
	for p := 0; p < c.members.Map().Q && !contents.NoKeys; p++ {
		if err := x.partition(ring.Partition(p)); err != nil {
			return x.file.Exported, err
		}
	}
	x.held = x.file.End(x.held)
	return x.file.Exported, x.writeFrom(0)
}

type export struct {
	cluster *Cluster
	out     io.Writer
	file    snapshot.Exporter
	imports snapshot.ImportFilter
	held    []byte
	writes  int
}

// partition exports a partition. It tries again as long as nothing of it has been written.
func (x *export) partition(p ring.Partition) error {
	file, held, writes := x.file, len(x.held), x.writes
	for attempt := 1; ; attempt++ {
		err := x.read(p)
		if err == nil {
			return x.writeFrom(leastWrite)
		}
		if errors.Is(err, snapshot.ErrSetAside) {
			return err
		}
		if x.writes != writes || attempt == exportAttempts || !sleep.For(x.cluster.ctx, exportPause) {
			return err
		}
		x.file, x.held = file, x.held[:held]
	}
}

func (x *export) read(p ring.Partition) error {
	s, err := x.cluster.Open(p, false)
	if err != nil {
		return err
	}
	defer s.Close()
	for entries := snapshot.NewReader(s); ; {
		e, err := entries.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = x.add(e)
		}
		if err == nil {
			err = x.writeFrom(heldBytes)
		}
		if err != nil {
			return err
		}
	}
}

// add holds an entry, unless it belongs to an import.
func (x *export) add(e snapshot.Entry) error {
	admitted, err := x.imports.Admits(e)
	if !admitted {
		return err
	}
	x.held, err = x.file.Append(x.held, e)
	return err
}

// writeFrom writes what is held, if that is at least size bytes.
func (x *export) writeFrom(size int) error {
	if len(x.held) < size {
		return nil
	}
	_, err := x.out.Write(x.held)
	x.held = x.held[:0]
	x.writes++
	return err
}
