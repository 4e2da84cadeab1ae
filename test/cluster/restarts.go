package cluster

import (
	"errors"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Refused starts a node that must exit with the given reason.
func (m *Machine) Refused(words ...string) {
	m.W.T.Helper()
	err := m.Start()
	if err == nil {
		select {
		case err = <-m.Life.Node.Failed():
		case <-m.Life.Node.Ready():
			m.W.T.Fatalf("%s was let in", m.Name)
		case <-time.After(time.Minute):
			m.W.T.Fatalf("%s waits instead of giving up", m.Name)
		}
		m.Stop()
	}
	for _, x := range words {
		if !strings.Contains(err.Error(), x) {
			m.W.T.Errorf("%s is refused with %q, which does not say %q", m.Name, err, x)
		}
	}
}

// Snapshot is the disk as a block snapshot has it: nothing in it shows that it is a copy.
func (m *Machine) Snapshot() *vfs.MemFS {
	return m.Disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: RNG()})
}

// CloneTo makes another machine with a snapshot of this one's disk and its settings.
func (m *Machine) CloneTo(host string) *Machine {
	clone := m.W.Machine(host)
	clone.Disk, clone.Opts = m.Snapshot(), m.Opts
	clone.Opts.Listen = ClientAddr(host)
	return clone
}

// EndsWith waits until the node ends for a reason, and stops it.
func (m *Machine) EndsWith(reason error) {
	m.W.T.Helper()
	select {
	case err := <-m.Life.Node.Failed():
		if !errors.Is(err, reason) {
			m.W.T.Fatalf("%s ends with: %v", m.Name, err)
		}
	case <-time.After(20 * time.Second):
		m.W.T.Fatalf("%s goes on, but should end with: %v", m.Name, reason)
	}
	m.Stop()
}

func (w *World) RestartAll() {
	w.T.Helper()
	for _, m := range w.All {
		if err := m.Start(); err != nil {
			w.T.Fatalf("%s does not start again: %v", m.Name, err)
		}
	}
	for _, m := range w.All {
		m.Ready(10 * time.Second)
	}
	w.Together(15*time.Second, w.All...)
	w.InSync(5*time.Second, w.All...)
}

// RestartEmpty replaces a node as Kubernetes does when it has no volume.
func (m *Machine) RestartEmpty() {
	m.W.T.Helper()
	m.Stop()
	m.Disk = vfs.NewCrashableMem()
	m.Up()
}

// Wipe kills the node and empties its disk.
func (m *Machine) Wipe() {
	m.Kill()
	m.Disk = vfs.NewCrashableMem()
}

// RestoreFrom restarts the node on a copy of an earlier disk.
func (m *Machine) RestoreFrom(disk *vfs.MemFS) {
	m.Stop()
	m.Disk, m.Opts.Restored = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: RNG()}), true
	m.Up()
	m.Opts.Restored = false
}

// AwaitExit waits until the node stops by itself, and returns why.
func (m *Machine) AwaitExit() (err error) {
	m.W.T.Helper()
	select {
	case err = <-m.Life.Node.Failed():
		m.Stop()
	case <-time.After(time.Minute):
		m.W.T.Fatalf("%s is still running", m.Name)
	}
	return err
}
