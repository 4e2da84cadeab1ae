package main

import (
	"errors"
	"net"
	"os"
	"sync"
)

// listeners accepts connections on several addresses as one net.Listener.
type listeners struct {
	all    []net.Listener
	next   chan accepted
	closed chan struct{}
	once   sync.Once
}

type accepted struct {
	conn net.Conn
	err  error
}

// mergeListeners combines several listeners into one. With none, Accept blocks until the result is closed.
func mergeListeners(all []net.Listener) net.Listener {
	if len(all) == 1 {
		return all[0]
	}
	l := &listeners{all: all, next: make(chan accepted), closed: make(chan struct{})}
	for _, ln := range all {
		go l.accept(ln)
	}
	return l
}

// listenAll listens on one port of several addresses.
func listenAll(addresses []bindAddress, port string) (all []net.Listener, err error) {
	for _, a := range addresses {
		ln, err := net.Listen("tcp"+string(a.family), net.JoinHostPort(a.host, port))
		if err != nil {
			return nil, errors.Join(err, closeAll(all))
		}
		all = append(all, ln)
	}
	return all, nil
}

// listenUnix listens on a Unix socket. It replaces a socket that is left at the path, as Redis does. With mode 0 the
// umask decides.
func listenUnix(path string, mode os.FileMode) (net.Listener, error) {
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeSocket != 0 {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	ln, err := net.Listen("unix", path)
	if err != nil || mode == 0 {
		return ln, err
	}
	if err := os.Chmod(path, mode); err != nil {
		return nil, errors.Join(err, ln.Close())
	}
	return ln, nil
}

func closeAll(all []net.Listener) (err error) {
	for _, ln := range all {
		err = errors.Join(err, ln.Close())
	}
	return err
}

func (l *listeners) accept(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		select {
		case l.next <- accepted{conn, err}:
		case <-l.closed:
			if conn != nil {
				_ = conn.Close()
			}
			return
		}
	}
}

func (l *listeners) Accept() (net.Conn, error) {
	select {
	case a := <-l.next:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listeners) Addr() net.Addr {
	if len(l.all) == 0 {
		return &net.TCPAddr{}
	}
	return l.all[0].Addr()
}

func (l *listeners) Close() (err error) {
	l.once.Do(func() {
		close(l.closed)
		err = closeAll(l.all)
	})
	return err
}
