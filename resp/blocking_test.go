package resp

import (
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/proto"
)

// vainWait is a backend at which one client waits, whose turn never comes.
type vainWait struct {
	Backend
	Starter
	came, left chan struct{}
}

func (b *vainWait) Wait(types.Wait, []wire.Op) Waiting { close(b.came); return b }
func (b *vainWait) Turns() <-chan Turn                 { return nil }
func (b *vainWait) Missed(bool)                        {}
func (b *vainWait) Leave() bool                        { close(b.left); return false }

// Else the next item would be taken for it, and be lost.
func TestAClientThatIsGoneWaitsNoMoreHoweverLargeItsPipeline(t *testing.T) {
	for _, keys := range []int{1, proto.PipelineArgs} {
		b := &vainWait{came: make(chan struct{}), left: make(chan struct{})}
		_, address := cmdServe(t, newCmdBackend(), func(o *Options) {
			b.Starter, _ = o.Backend.(Starter)
			b.Backend, o.Backend = o.Backend, b
		})
		c := cmdDial(t, address)
		io.WriteString(c.conn, "BLPOP"+strings.Repeat(" k", keys)+" 0\n")
		<-b.came
		c.conn.Close()
		select {
		case <-b.left:
		case <-time.After(5 * time.Second):
			t.Errorf("it still waits for %d keys", keys)
		}
	}
}
