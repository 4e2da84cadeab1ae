package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/internal/sleep"
)

// The process that follows the source also performs the cut-over, because a source keeps too little of its stream for
// another process to take over. That process asks by writing requestFile, and reads the answer from answerFile. The
// follower removes the request when the cut-over has succeeded or failed, and the requesting process removes it to
// cancel.
const (
	requestFile     = "finish"
	answerFile      = "finish.log"
	requestInterval = 50 * time.Millisecond
)

// Finish says who stops the source's writes for the cut-over. The empty value asks for no cut-over.
type Finish string

// The values of Finish.
const (
	AwaitFreeze Finish = "await"  // the operator will freeze the source when told to
	Freeze      Finish = "freeze" // the importer freezes it
	Frozen      Finish = "frozen" // the operator has stopped all writers
)

func writeRequest(dir string, how Finish) error {
	return files.Replace(vfs.Default, dir, requestFile, []byte(how))
}

func readRequest(dir string) Finish {
	text, _ := os.ReadFile(filepath.Join(dir, requestFile)) // a missing file is no request
	return Finish(text)
}

func removeRequest(dir string) error { return os.RemoveAll(filepath.Join(dir, requestFile)) }

func openAnswer(dir string, mode int) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, answerFile), os.O_CREATE|mode, 0o600)
}

// ErrNoFollower means that no process is using the state directory.
var ErrNoFollower = errors.New("no import is running")

// RequestFinish asks the process that uses a state directory for the cut-over, and copies its messages to out.
func RequestFinish(ctx context.Context, dir string, how Finish, out io.Writer) error {
	if !inUse(dir) {
		return fmt.Errorf("%w with the state directory %s", ErrNoFollower, dir)
	}
	answer, err := openAnswer(dir, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer answer.Close()
	if _, err := answer.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	if err := writeRequest(dir, how); err != nil {
		return err
	}
	for pending := true; pending; {
		if !sleep.For(ctx, requestInterval) {
			return errors.Join(errors.New("the cut-over is canceled, unless it was complete"), removeRequest(dir))
		}
		pending = readRequest(dir) != "" && inUse(dir)
		if _, err := io.Copy(out, answer); err != nil {
			return err
		}
	}
	s, err := readState(dir)
	if err != nil {
		return err
	}
	return reportCutover(s, out)
}

// reportCutover returns nil if the state shows a finished cut-over, and otherwise says what to do.
func reportCutover(s state, out io.Writer) error {
	switch {
	case s.Phase == finished:
		return nil
	case s.Broken != "":
		fmt.Fprintf(out, "The import has stopped, because %s.\n", s.Broken)
	case s.Phase == verified:
		return errors.New("the importer has stopped in the last step of the cut-over, so do not switch clients to " +
			"shoal yet. Keep the source frozen, because a write to it fails the import for good, and repeat the " +
			"command that started the importer")
	}
	return errors.New("the cut-over did not finish, so do not switch clients to shoal. If the source still refuses " +
		"writes, restore " + freezeSetting + " on its primaries and their replicas, usually to 0")
}

func inUse(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, lockFile)); err != nil {
		return false
	}
	s, err := openStore(dir)
	if err == nil {
		s.close()
	}
	return errors.Is(err, errBusy)
}
