package loop

// Watcher follows a connection whose task is waiting for something else. The loop calls its methods, which must not
// block.
type Watcher interface {
	// Readable means that there may be data. The peer's close arrives only once all its data fits into the socket.
	// Readable must read a bounded amount, because all other connections wait for it. If it returns true, the loop
	// calls it again in the next cycle, provided that data is left.
	Readable() (more bool)
	// Ended means that the peer has closed its side, or the connection has failed. No call follows.
	Ended()
}
