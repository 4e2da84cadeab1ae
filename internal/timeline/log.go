package timeline

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxText is the most bytes of an event's message, and of its details.
const maxText = 512

// Recording returns a logger that also adds its lines from level Info on to events, whatever the level of log is. now
// returns unix ms.
func Recording(log *slog.Logger, events *Events, now func() int64) *slog.Logger {
	return slog.New(recorder{next: log.Handler(), events: events, now: now})
}

type unrecordedKey struct{}

// Unrecorded returns a context whose log lines do not become events. It is for text that a client chooses.
func Unrecorded(ctx context.Context) context.Context {
	return context.WithValue(ctx, unrecordedKey{}, true)
}

// recorder implements slog.Handler.
type recorder struct {
	next   slog.Handler
	events *Events
	now    func() int64
	group  string   // the prefix of further names
	pairs  []string // from WithAttrs
}

func (r recorder) Enabled(ctx context.Context, level slog.Level) bool {
	return isRecorded(ctx, level) || r.next.Enabled(ctx, level)
}

func isRecorded(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo && ctx.Value(unrecordedKey{}) == nil
}

func (r recorder) Handle(ctx context.Context, line slog.Record) error {
	if isRecorded(ctx, line.Level) {
		r.events.Add(r.eventOf(line))
	}
	if !r.next.Enabled(ctx, line.Level) {
		return nil
	}
	return r.next.Handle(ctx, line)
}

func (r recorder) WithAttrs(attrs []slog.Attr) slog.Handler {
	r.next = r.next.WithAttrs(attrs)
	r.pairs = slices.Clone(r.pairs)
	for _, a := range attrs {
		r.pairs = append(r.pairs, r.pair(a))
	}
	return r
}

func (r recorder) WithGroup(name string) slog.Handler {
	r.next = r.next.WithGroup(name)
	r.group += name + "."
	return r
}

func (r recorder) eventOf(line slog.Record) Event {
	pairs := slices.Clone(r.pairs)
	for a := range line.Attrs {
		pairs = append(pairs, r.pair(a))
	}
	e := Event{Time: r.now(), Level: Info, Message: clipped(line.Message), Details: clipped(strings.Join(pairs, " "))}
	switch {
	case line.Level >= slog.LevelError:
		e.Level = Error
	case line.Level >= slog.LevelWarn:
		e.Level = Warning
	}
	return e
}

// pair returns name=value, with the value in quotes unless it is one printable word.
func (r recorder) pair(a slog.Attr) string {
	value := a.Value.Resolve()
	text := value.String()
	if raw, ok := value.Any().([]byte); ok {
		text = string(raw)
	}
	needsQuotes := func(c rune) bool { return c == ' ' || c == '"' || c == utf8.RuneError || !unicode.IsPrint(c) }
	if text == "" || strings.ContainsFunc(text, needsQuotes) {
		text = strconv.Quote(text)
	}
	return r.group + a.Key + "=" + text
}

// clipped returns the beginning of a long text, in memory of its own.
func clipped(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}
