package load

import (
	"context"
	"fmt"
	"io"
	"time"

	"shoal/internal/rdb"
	"shoal/internal/script"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/refusal"
	"shoal/ring"
)

// Redis writes about ten short facts into a file, but before 7.0 also one for each cached script.
const maxAux, maxAuxBytes = 100, 1 << 10

// Check reads an RDB file and reports what RDB would do. It needs no cluster. An error means that the file cannot be
// read; Report.Err lists what would be refused.
func Check(ctx context.Context, in *io.SectionReader, o Options) (*Report, error) {
	s := snapshot{Options: o, report: newReport()}
	return s.report, s.read(ctx, in)
}

// RDB imports the keys of an RDB file, and overwrites those of the same name whatever o.Replace says. It stops at the
// first thing that it cannot import, and sees a wrong checksum only at the end, so callers run Check first.
func RDB(ctx context.Context, in *io.SectionReader, o Options) (*Report, error) {
	s := snapshot{Options: o, report: newReport(), out: newWriter(ctx, &o)}
	return s.report, s.out.close(s.read(ctx, in))
}

// snapshot decides how to handle each record of an RDB file.
type snapshot struct {
	Options
	report *Report
	out    *writer // nil when the file is only checked

	onExpired func(db int, key []byte) error // gets each key that is left out because it has expired; may be nil
}

func (s *snapshot) read(ctx context.Context, in *io.SectionReader) error {
	file, err := rdb.Open(in)
	for err == nil {
		var record rdb.Record
		if record, err = file.Next(); err == io.EOF {
			s.report.End = file.Offset()
			return nil
		} else if err == nil {
			err = s.record(ctx, file, record)
			s.progress(file.Offset())
		}
	}
	return err
}

func (s *snapshot) record(ctx context.Context, file *rdb.File, r rdb.Record) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	switch r.Type {
	case rdb.KeyRecord:
		return s.key(ctx, &key{Record: r, file: file, target: s.Databases.Target(r.DB)})
	case rdb.FunctionRecord:
		return s.library(r.Text)
	case rdb.ModuleRecord:
		return s.leaveOut(ModuleData, "data of the module type %s: shoal does not support modules", r.Name)
	}
	if len(s.report.Aux) < maxAux && len(r.Name)+len(r.Text) < maxAuxBytes && string(r.Name) != "lua" {
		s.report.Aux[string(r.Name)] = string(r.Text)
	}
	return nil
}

// leaveOut counts something as skipped if the user allows that, and otherwise refuses it, which ends an import.
func (s *snapshot) leaveOut(class Class, format string, args ...any) error {
	if s.Skip.Has(class) {
		s.report.Skipped[class]++
		return nil
	}
	s.report.refuse(class, fmt.Sprintf(format, args...))
	if s.out == nil {
		return nil
	}
	return s.report.Err()
}

func (s *snapshot) library(code []byte) error {
	if s.Skip.Has(rewrite.Functions) {
		s.report.Skipped[rewrite.Functions]++
		return nil
	}
	if len(code) > script.MaxText {
		return s.leaveOut(rewrite.Functions, "%s is larger than %s", libraryName(code), size(script.MaxText))
	}
	name, err := script.LibraryName(string(code))
	if err != nil {
		return s.leaveOut(rewrite.Functions, "%s: %v", libraryName(code), err)
	}
	s.report.Code[name] = string(code) // each shard of a Redis Cluster has all libraries
	s.report.Libraries = int64(len(s.report.Code))
	return nil
}

func (s *snapshot) key(ctx context.Context, k *key) error {
	s.report.place(k.DB, k.Name)
	if k.target >= ring.Databases && s.Databases.IsSingle() {
		return nil
	}
	if !s.Selects(k.Name) {
		s.report.Unmatched++
		return nil
	}
	if err := k.measure(); err != nil || k.isEmpty() {
		return err
	}
	if !s.KeepExpired && k.deadline() <= time.Now().UnixMilli() {
		return s.expired(k)
	}
	if class, reason := k.obstacle(s.Limits); class != "" {
		if class == Oversized && s.Skip.Has(class) {
			s.report.oversized[keyID{k.target, string(k.Name)}] = true
		}
		return s.leaveOut(class, "%s: %s", k, reason)
	}
	if k.Kind == rdb.Streams && k.last.Stream.Deduplicated > 0 { // the stream itself is imported
		if err := s.leaveOut(rewrite.StreamExtras, "%s: shoal does not track idempotent producers", k); err != nil {
			return err
		}
	}
	if s.out != nil {
		if _, claimed := s.report.Keys[k.target]; !claimed && s.Claim != nil {
			if err := s.Claim(ctx, k.target); err != nil {
				return err
			}
			s.report.include(k.target)
		}
		if err := s.out.key(k); refusal.KeyTooLarge(err) {
			return s.leaveOut(Oversized, "%s: its elements take more than %s when stored", k, size(s.Limits.key()))
		} else if err != nil {
			return err
		}
	}
	s.report.Keys[k.target]++
	s.report.Bytes += int64(len(k.Name) + k.bytes)
	s.report.lifetimes.add(k.target, k.deadline())
	return nil
}

func (s *snapshot) expired(k *key) error {
	s.report.Expired++
	if s.onExpired == nil {
		return nil
	}
	return s.onExpired(k.target, k.Name)
}

// keyID names a key of the target.
type keyID struct {
	db   int
	name string
}
