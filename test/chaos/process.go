package main

import (
	"bytes"
	"fmt"
	"os"
	"time"

	"shoal/test/launch"
)

// process is a program whose use of resources is measured.
type process struct{ *launch.Process }

// rss is the resident memory in bytes, 0 when it cannot be read.
func (p *process) rss() int64 { return residentBytes(p.PID()) }

func residentBytes(pid int) int64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0
	}
	_, after, _ := bytes.Cut(status, []byte("VmRSS:"))
	var kib int64
	_, _ = fmt.Sscan(string(after), &kib)
	return kib << 10
}

// descriptors is how many files and sockets the process has open, 0 when it cannot be read.
func (p *process) descriptors() int {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p.PID()))
	if err != nil {
		return 0
	}
	return len(entries)
}

// peakRSS watches the memory until stop is called, which gives the most that was seen, in bytes.
func (p *process) peakRSS() (stop func() int64) {
	done, peak := make(chan struct{}), make(chan int64)
	go func() {
		most := p.rss()
		for {
			select {
			case <-done:
				peak <- max(most, p.rss())
				return
			case <-time.After(10 * time.Millisecond):
				most = max(most, p.rss())
			}
		}
	}()
	return func() int64 {
		close(done)
		return <-peak
	}
}
