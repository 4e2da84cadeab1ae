package loop

import "testing"

// Without the limit, a socket takes several megabytes for a peer that does not read.
func TestASocketTakesLittleBeyondItsLimitOfUnsentBytes(t *testing.T) {
	c, client := pair(t, begin(t))
	if err := client.SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	if err := c.LimitUnsent(64 << 10); err != nil {
		t.Fatal(err)
	}
	taken := make(chan int)
	c.Go(func() {
		total, block := 0, make([]byte, 256<<10)
		for n := len(block); n > 0; total += n {
			n, _ = c.TryWrite(block)
		}
		taken <- total
	})
	if n := <-taken; n == 0 || n > 512<<10 {
		t.Errorf("the socket has taken %d bytes", n)
	}
}
