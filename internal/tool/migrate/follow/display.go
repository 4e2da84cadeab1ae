package follow

import (
	"fmt"
	"io"
	"strings"
	"sync"

	"shoal/internal/tool/progress"
)

// display shows one task's progress, and messages between its updates. It is safe for concurrent use.
type display struct {
	mu     sync.Mutex
	out    io.Writer
	answer io.Writer // gets the messages too, during a cut-over
	meter  *progress.Meter
	task   string
	extra  string // shown after the task's own note
}

// status is what the importer is doing.
type status struct {
	task        string
	done, total int64
	unit        progress.Unit
	note        string
}

func (d *display) show(s status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s.task != d.task {
		d.meter.Close()
		d.task, d.meter = s.task, progress.New(d.out, s.task, s.total, s.unit)
	}
	if d.extra != "" {
		s.note = strings.TrimPrefix(s.note+", "+d.extra, ", ")
	}
	d.meter.Note(s.note)
	d.meter.Set(s.done)
}

// annotate shows the progress of a second task.
func (d *display) annotate(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.extra = text
}

func (d *display) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.meter.Close()
	d.task, d.meter = "", nil
}

func (d *display) say(format string, args ...any) { fmt.Fprintln(d, fmt.Sprintf(format, args...)) }

// Write shows whole lines. Output that cannot be written does not stop the import.
func (d *display) Write(lines []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.meter.Clear()
	if d.answer != nil {
		_, _ = d.answer.Write(lines)
	}
	return d.out.Write(lines)
}

func (d *display) copyTo(answer io.Writer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answer = answer
}
