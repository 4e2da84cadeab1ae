package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"time"

	"shoal/test/smalldisk"
)

// Filler is data that only takes space. It is in databases that no scenario uses, which between them reach every node.
var fillerDatabases = []int{8, 9, 10, 11}

const (
	fillerBytes = 64 << 10 // of a value
	// nearlyFull is a little more free space than a node needs, and quiteFull is clearly less.
	nearlyFull = 66 << 20
	quiteFull  = 40 << 20
)

// fillerValue cannot be compressed.
var fillerValue = func() string {
	b := make([]byte, fillerBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	return string(b)
}()

// writeFiller writes a number of bytes. name gives the key of each value.
func (t *trial) writeFiller(size int, name func() string) error {
	nodes := t.cluster.serving()
	for i := range size / fillerBytes {
		database := fillerDatabases[i%len(fillerDatabases)]
		if _, err := nodes[0].ask(database, "set", name(), fillerValue); err != nil {
			return err
		}
	}
	return nil
}

// checkpoint is a step that overwrites a few keys until all earlier writes have moved from the log to the sorted store.
type checkpoint struct{}

func (checkpoint) run(t *trial) error {
	if t.change != nil || t.memoryLimited {
		return nil
	}
	t.logf(nil, "a checkpoint moves everything to disk")
	if err := t.writeFiller(t.logBytes, func() string { return "filler" }); err != nil {
		return failf("filler", nil, "%v", err)
	}
	return nil
}

// awaitWrites waits until every node's writes succeed again, or fail only because the disks are full.
func (t *trial) awaitWrites() error {
	return t.eventually("writes resume", func() error {
		for _, n := range t.cluster.running() {
			for _, database := range fillerDatabases {
				_, err := n.ask(database, "set", "probe", "1")
				refusal, _ := errors.AsType[replyError](err)
				full := t.change != nil && t.change.refusesData && errorPrefix(refusal.reply) == "MISCONF"
				if err != nil && !full {
					return err
				}
			}
		}
		return nil
	})
}

// awaitFullDisks waits until a number of nodes report a full disk.
func (t *trial) awaitFullDisks(want int) error {
	return t.eventually("nodes report the state of their disks", func() error { return t.checkFullDisks(want) })
}

func (t *trial) checkFullDisks(want int) error {
	full, err := t.cluster.sum("disk_full")
	if err == nil && full != want {
		err = fmt.Errorf("%d disks are full, want %d", full, want)
	}
	return err
}

// oneDiskFull lets something else take the space of one node's disk.
func oneDiskFull(t *trial, victim *node, _ *rand.Rand) (*change, error) {
	t.logf(nil, "the disk of %s is full", victim.Name)
	c := &change{errors: inFlight, end: func() error {
		if err := victim.leaveFree(diskBytes); err != nil {
			return err
		}
		return t.awaitFullDisks(0)
	}}
	if err := victim.leaveFree(quiteFull); err != nil {
		return nil, err
	}
	_ = t.writeFiller(t.logBytes/4, func() string { return "filler" }) // the next log segment finds no space
	return c, t.eventually("the node reports its full disk", func() error {
		if err := t.checkFullDisks(1); err != nil {
			return errors.Join(err, victim.leaveFree(quiteFull)) // it may have removed files since
		}
		return nil
	})
}

// allDisksFull fills the disks with the cluster's own data. It ends when deleting that data has let writes resume.
func allDisksFull(t *trial, _ *node, r *rand.Rand) (*change, error) {
	if err := t.unblock(); err != nil {
		return nil, err
	}
	t.logf(nil, "filler is written until the disks are full")
	var keys []string
	name := func() string {
		keys = append(keys, "filler"+strconv.Itoa(len(keys)))
		return keys[len(keys)-1]
	}
	if err := t.writeFiller(2*t.logBytes+2<<20, name); err != nil {
		return nil, failf("filler", nil, "%v", err)
	}
	if err := t.resizeDisks(nearlyFull); err != nil {
		return nil, err
	}
	if t.writeFiller(nearlyFull, name) == nil {
		return nil, failf("filler", nil, "the disks take more than their size")
	}
	removal := []string{"flushdb"}
	if r.IntN(2) == 0 {
		removal = append([]string{"del"}, keys...)
	}
	c := &change{errors: inFlight, refusesData: true}
	c.end = func() error {
		t.logf(nil, "the filler is removed with %s", removal[0])
		for _, database := range fillerDatabases {
			began := time.Now()
			if _, err := t.cluster.serving()[0].ask(database, removal...); err != nil {
				took := time.Since(began).Round(time.Millisecond)
				return failf("full disks", nil, "the filler of database %d stays after %v: %v", database, took, err)
			}
		}
		c.refusesData = false
		if err := t.awaitFullDisks(0); err != nil {
			return err
		}
		if err := t.awaitWrites(); err != nil {
			return err
		}
		return t.resizeDisks(diskBytes)
	}
	return c, nil
}

func (t *trial) resizeDisks(free int64) error {
	for _, n := range t.cluster.members() {
		if err := n.leaveFree(free); err != nil {
			return err
		}
	}
	return nil
}

// leaveFree resizes a node's disk. The free space includes the node's workspace, which it creates and removes at will.
func (n *node) leaveFree(free int64) error {
	workspace := func() int64 { return smalldisk.Allocated(filepath.Join(n.disk, "data", "workspace")) }
	return poll(n.ctx, settleTime, func() error {
		held := workspace()
		if err := smalldisk.LeaveFree(n.disk, free-held); err != nil {
			return err
		}
		if workspace() != held {
			return errors.New("the workspace keeps changing")
		}
		return nil
	})
}
