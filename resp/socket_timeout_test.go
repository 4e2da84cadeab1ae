package resp

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

func TestAClientThatStopsReadingIsDisconnectedAndCounted(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend(), func(o *Options) { o.WriteTimeout = time.Second })
	c := cmdDial(t, address)
	c.ask("SET k " + strings.Repeat("x", 1<<20))
	_ = c.conn.SetWriteDeadline(time.Now().Add(time.Minute))
	requests := strings.Repeat("GET k\r\n", 100)
	var err error
	for err == nil {
		_, err = io.WriteString(c.conn, requests)
	}
	if os.IsTimeout(err) {
		t.Fatal("the client is not disconnected")
	}
	if n := s.Stats().NotReading.Load(); n != 1 {
		t.Errorf("%d connections are counted, want 1", n)
	}
}

func TestAClientThatIsStillSendingDoesNotTimeOut(t *testing.T) {
	const timeout = time.Second
	s, address := cmdServe(t, newCmdBackend(), func(o *Options) { o.WriteTimeout = timeout })
	c := cmdDial(t, address)
	c.sendUnread(setRequest("k", beyondBuffers) + "GET k\r\n")
	pace := time.NewTicker(timeout / 20)
	defer pace.Stop()
	for range 50 {
		<-pace.C
		c.sendUnread(setRequest("other", aheadChunk))
	}
	if n := s.Stats().NotReading.Load(); n != 0 {
		t.Errorf("%d connections have timed out", n)
	}
	c.conn.Close()
}
