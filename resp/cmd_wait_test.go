package resp

import (
	"io"
	"testing"
	"time"

	"shoal/internal/durable"
	"shoal/ring"
)

// busyExecutor is a node whose other executor holds its lock, until the test lets each call proceed.
type busyExecutor struct {
	*cmdBackend
	called, proceed chan struct{}
}

func (b busyExecutor) lock() {
	b.called <- struct{}{}
	<-b.proceed
}

func (b busyExecutor) FewestVoters(ring.DatabaseSet) int {
	b.lock()
	return 3
}

func (b busyExecutor) AwaitFsync(durable.Writes, time.Duration) (progress <-chan durable.Progress, stop func()) {
	fsynced := make(chan durable.Progress, 1)
	fsynced <- durable.Progress{Local: true}
	return fsynced, b.lock
}

func TestAWaitForABusyExecutorDoesNotDelayOtherClients(t *testing.T) {
	for _, c := range []struct {
		strong        bool
		command, want string
	}{
		{true, "WAIT 0 0", ":1"},
		{false, "WAITAOF 1 0 0", "[:1 :0]"},
	} {
		b := busyExecutor{newCmdBackend(), make(chan struct{}), make(chan struct{})}
		if c.strong {
			b.ring, b.rows.anySlot = b.ring.AllStrong(), true
		}
		_, address := cmdServe(t, b.cmdBackend, func(o *Options) {
			o.Backend = b
			inLoop(t, o)
			o.Loops = append(o.Loops, o.Loops...) // two executors, with both clients on the same loop
		})
		waiter, other := cmdDial(t, address), cmdDial(t, address)
		waiter.dialogue([]cmdCase{{"SET k v", "+OK"}})
		io.WriteString(waiter.conn, c.command+"\r\n")
		<-b.called
		other.dialogue([]cmdCase{{"PING", "+PONG"}})
		close(b.proceed)
		waiter.pushed(c.want)
	}
}
