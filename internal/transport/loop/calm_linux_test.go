package loop

import (
	"runtime"
	"syscall"
	"testing"
	"time"
)

// The runtime's poller watches the sockets only at low load, because each event also wakes one of its threads.
func TestPollerIsNotWokenUnderLoad(t *testing.T) {
	epoll, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Close(epoll) }()
	var c calm
	c.begin(epoll)
	defer c.end()
	for range 3 {
		if !c.expected() || c.file == nil {
			t.Fatal("a loop that rests keeps a thread")
		}
		for range maxShortWaits {
			c.waited(0)
		}
		if c.expected() || c.file != nil {
			t.Fatal("the runtime's poller watches a busy loop")
		}
		for range 4 {
			c.waited(time.Second)
		}
	}
}

func TestLoopsLeaveAProcessorToOthers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(int(loops.Load()) + 1))
	var h hold
	if !h.may(0) {
		t.Error("the processor is given away although another one is free")
	}
	h.wanted = true
	if h.may(1) || !h.may(2) {
		t.Error("a goroutine that was just started must get the processor, once")
	}
	loops.Add(1)
	defer loops.Add(-1)
	if h.may(0) {
		t.Error("loops keep all processors")
	}
}
