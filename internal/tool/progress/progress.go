package progress

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"
)

// Unit is what a Meter counts: Bytes, or a plural noun such as "keys".
type Unit string

// Bytes are shown with binary prefixes.
const Bytes Unit = "bytes"

const (
	barInterval  = 100 * time.Millisecond
	lineInterval = 5 * time.Second
)

// Meter shows the progress of one task. It is safe for concurrent use. A nil Meter shows nothing.
type Meter struct {
	out   io.Writer
	task  string
	unit  Unit
	total int64
	began time.Time
	bar   *progressbar.ProgressBar // nil: plain lines

	mu    sync.Mutex
	done  int64
	note  string
	shown time.Time
}

// New starts to show a task, such as "Importing". A total of 0 is unknown.
func New(out io.Writer, task string, total int64, unit Unit) *Meter {
	now := time.Now()
	m := &Meter{out: out, task: task, unit: unit, total: total, began: now, shown: now}
	if f, ok := out.(*os.File); !ok || !term.IsTerminal(int(f.Fd())) {
		return m
	}
	options := []progressbar.Option{
		progressbar.OptionSetWriter(out), progressbar.OptionSetDescription(task), progressbar.OptionSetWidth(20),
		progressbar.OptionShowCount(), progressbar.OptionSetPredictTime(true), progressbar.OptionClearOnFinish(),
		progressbar.OptionSetSpinnerChangeInterval(0),
	}
	if unit == Bytes {
		options = append(options, progressbar.OptionShowBytes(true), progressbar.OptionUseIECUnits(true))
	} else {
		options = append(options, progressbar.OptionShowIts(), progressbar.OptionSetItsString(string(unit)))
	}
	if total <= 0 {
		total = -1
	}
	m.bar = progressbar.NewOptions64(total, options...)
	return m
}

// Add counts n more units as done. It is cheap enough to call for each key.
func (m *Meter) Add(n int64) { m.change(func() { m.done += n }) }

// Set sets the number of units that are done.
func (m *Meter) Set(n int64) { m.change(func() { m.done = n }) }

// Note sets a text that is shown beside the numbers, such as a lag.
func (m *Meter) Note(text string) { m.change(func() { m.note = text }) }

func (m *Meter) change(apply func()) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	apply()
	switch now := time.Now(); {
	case m.bar != nil && now.Sub(m.shown) >= barInterval:
		m.shown = now
		if m.total > 0 && m.done >= m.total { // a full bar would end for good
			m.bar.ChangeMax64(m.done + 1)
		}
		if m.note != "" {
			m.bar.Describe(m.task + " (" + m.note + ")")
		}
		_ = m.bar.Set64(m.done) // a terminal that cannot be written to must not stop the task
	case m.bar == nil && now.Sub(m.shown) >= lineInterval:
		m.shown = now
		fmt.Fprintln(m.out, m.line(now.Sub(m.began)))
	}
}

// Clear erases the bar until its next update, so that the caller can print a line.
func (m *Meter) Clear() {
	if m != nil && m.bar != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		_ = m.bar.Clear() // as in change
	}
}

// Close removes the bar, so that the caller can print its result.
func (m *Meter) Close() {
	if m != nil && m.bar != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		_ = m.bar.Finish() // as in change
	}
}

func (m *Meter) line(elapsed time.Duration) string {
	text := m.task + ": " + m.amount(m.done)
	if m.total > 0 {
		text += fmt.Sprintf(" of %s (%d%%)", m.amount(m.total), min(100*m.done/m.total, 100))
	}
	text += ", " + m.amount(int64(float64(m.done)/elapsed.Seconds())) + "/s"
	if 0 < m.done && m.done < m.total {
		left := time.Duration(float64(elapsed) * float64(m.total-m.done) / float64(m.done))
		text += ", " + left.Round(time.Second).String() + " left"
	}
	if m.note != "" {
		text += ", " + m.note
	}
	return text
}

func (m *Meter) amount(n int64) string {
	if m.unit == Bytes {
		return humanize.IBytes(uint64(max(n, 0)))
	}
	return humanize.Comma(n) + " " + string(m.unit)
}
