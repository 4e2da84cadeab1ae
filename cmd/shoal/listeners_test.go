package main

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
)

func TestClientsAreAcceptedAtEveryAddress(t *testing.T) {
	all, err := listenAll(parseBind("127.0.0.1"), "0")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "socket")
	left, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	left.(*net.UnixListener).SetUnlinkOnClose(false)
	_ = left.Close()
	near, err := listenUnix(path, 0o700)
	if info, _ := os.Stat(path); err != nil || info.Mode().Perm() != 0o700 {
		t.Fatalf("%v, %v", info, err)
	}
	l := mergeListeners(append(all, near))
	_, port, _ := net.SplitHostPort(l.Addr().String())
	for _, at := range [][2]string{{"tcp", "127.0.0.1:" + port}, {"unix", path}} {
		client, err := net.Dial(at[0], at[1])
		if err != nil {
			t.Fatal(err)
		}
		conn, err := l.Accept()
		if err != nil || conn.LocalAddr().String() != client.RemoteAddr().String() {
			t.Errorf("%s: %v, %v", at, conn, err)
		}
		_, _ = client.Close(), conn.Close()
	}
	if err := errors.Join(l.Close(), l.Close()); err != nil {
		t.Error(err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
	if _, err := listenAll(parseBind("127.0.0.1 192.0.2.1"), "0"); err == nil {
		t.Error("an address that is missing is passed over")
	}
}
