package node

import "fmt"

// A process may have only so many files open, and each client is one. A node keeps some of them back, whatever clients
// do: without one for the next segment of its log it could take no more writes, and without one for a peer it would be
// alone.

// What a node keeps for itself, files.
const (
	tablesMost  = 1000 // of the sorted store, open at once; fewer cost a read an open now and then
	tablesLeast = 74   // the store has no use for a smaller number
	filesBeside = 320  // log, members, listeners; and who has not said yet what he wants of the peers' port
	filesLeast  = 128  // without strangers at the peers' port a node gets along with this
)

// filesKept is how many of the files that may be open are not for clients, and how many of those are the sorted
// store's.
func filesKept(open int64) (kept, tables int64) {
	tables = min(max((open-filesBeside)/4, tablesLeast), tablesMost)
	return max(min(filesBeside+tables, open/2), filesLeast), tables
}

// openFiles asks for as many open files as so many clients need, and returns how many there may be.
func (w *World) openFiles(clients int64) int64 {
	need := clients + filesBeside + tablesMost
	if w.OpenFiles == nil {
		return need
	}
	return min(need, w.OpenFiles(need))
}

// fitClients is how many of so many clients there are files for.
func (w *World) fitClients(clients int64) int64 {
	open := w.openFiles(clients)
	kept, _ := filesKept(open)
	return min(clients, open-kept)
}

// checkFiles refuses a start that would leave no client. The words are Redis's.
func (w *World) checkFiles() error {
	if open := w.openFiles(1); open <= filesLeast {
		return fmt.Errorf("your current 'ulimit -n' of %d is not enough for the server to start: please increase "+
			"your open file limit to at least %d", open, filesLeast+1)
	}
	return nil
}
