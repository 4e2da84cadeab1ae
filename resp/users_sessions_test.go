package resp

import (
	"io"
	"runtime"
	"testing"
)

func TestAuthDelaysNoOtherClientWhileUsersAreSaved(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	saving, saved := make(chan struct{}), make(chan struct{})
	defer close(saved)
	err := s.opts.Users.Keep(nil, func([]byte) error {
		close(saving)
		<-saved
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	operator, newcomer, other := cmdDial(t, address), cmdDial(t, address), cmdDial(t, address)
	io.WriteString(operator.conn, "acl setuser shop on\n")
	<-saving
	io.WriteString(newcomer.conn, "auth default any\n")
	for s.Commands().Lookup([]byte("auth")).Stats().Calls.Load() == 0 {
		runtime.Gosched()
	}
	other.dialogue([]cmdCase{{"PING", "+PONG"}})
}
