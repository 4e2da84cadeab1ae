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
	c, size, reads := cmdDial(t, address), 1<<20, 100
	c.ask("SET k " + strings.Repeat("x", size))
	if _, err := io.WriteString(c.conn, strings.Repeat("GET k\r\n", reads)); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); s.Stats().NotReading.Load() == 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the client is not counted")
		}
	}
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	received, err := io.Copy(io.Discard, c.in)
	if os.IsTimeout(err) || received >= int64(size*reads) {
		t.Errorf("the connection stayed open for %d bytes: %v", received, err)
	}
	if n := s.Stats().NotReading.Load(); n != 1 {
		t.Errorf("%d connections are counted, want 1", n)
	}
}
