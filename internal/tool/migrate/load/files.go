package load

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/aof"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/room"
)

// Files is the data of one server on disk: an RDB file, or append-only files, the first of which may be or begin with
// an RDB file. It may also be the RDB files of all shards of a Redis Cluster.
type Files struct {
	found
	parts  []*part
	source string // what the user has named
	name   string // identifies the import in the cluster
}

// Open opens an RDB file, an append-only file, an append-only directory or its manifest, a server's data directory, or
// a directory of the RDB files of shards. Each file may be compressed.
func Open(path string) (*Files, error) { return OpenCopy(path, path) }

// OpenCopy is Open for a local copy of a source that is elsewhere. Messages name that source.
func OpenCopy(path, source string) (*Files, error) {
	found, err := locate(path)
	local, remote := path, source
	if path != source && extension(path) == ".manifest" { // it names the files beside it
		local, remote = filepath.Dir(path), strings.TrimSuffix(source, "/"+filepath.Base(path))
	}
	if err != nil && path != source {
		return nil, errors.New(strings.ReplaceAll(err.Error(), local, remote))
	}
	if err != nil {
		return nil, err
	}
	identity := source
	if path == source {
		if identity, err = filepath.Abs(found.paths[0]); err != nil {
			return nil, err
		}
	}
	name := fmt.Sprintf("%s%.6x", rewrite.FileStream, sha256.Sum256([]byte(identity)))
	f := &Files{found: found, source: source, name: name}
	for _, file := range found.paths {
		p, err := openPart(file)
		if err != nil {
			f.Close()
			return nil, err
		}
		if path != source {
			p.name = remote + strings.TrimPrefix(file, local)
		}
		f.parts = append(f.parts, p)
	}
	return f, nil
}

// OpenStream is OpenCopy for a copy of a pipe, of which only the content can show that it is a part of a log.
func OpenStream(path, source string) (*Files, error) {
	f, err := OpenCopy(path, source)
	if err != nil {
		return nil, err
	}
	first := make([]byte, 1)
	_, _ = f.parts[0].in.ReadAt(first, 0) // an empty file is refused later
	if first[0] == '*' || first[0] == '#' {
		f.partOf = "a log, unless it is a whole appendonly.aof without a snapshot"
	}
	return f, nil
}

// Close closes the files.
func (f *Files) Close() {
	for _, p := range f.parts {
		p.close()
	}
}

// String lists the files in the order in which they are read.
func (f *Files) String() string {
	var names []string
	for _, p := range f.parts {
		names = append(names, p.name)
	}
	return strings.Join(names, ", ")
}

// Size returns the bytes of all files, which is where Options.Progress ends.
func (f *Files) Size() (bytes int64) {
	for _, p := range f.parts {
		bytes += p.in.Size()
	}
	return bytes
}

// Check reads all files and reports what Import would do, like the function Check. It also refuses files that are
// probably not all that the user means.
func (f *Files) Check(ctx context.Context, o Options) (*Report, error) {
	if f.partOf != "" && !o.Partial {
		return nil, fmt.Errorf("%s is only a part of %s: name the append-only directory, or add --partial", f, f.partOf)
	}
	check := f.checkServer
	if f.shards {
		check = f.checkShards
	}
	report, err := check(ctx, o)
	if err == nil && !f.shards {
		err = f.refuseLoneShard(o, report)
	}
	if err == nil && report.isEmpty() && len(report.Refused) == 0 && !o.AllowEmpty {
		var details strings.Builder
		report.WriteDetails(&details)
		return nil, fmt.Errorf("%s has nothing to import: check that it is the right source, or add --allow-empty%s",
			f.source, strings.TrimRight("\n"+details.String(), "\n"))
	}
	if err == nil {
		report.warnOfUnusedMappings(o.Databases)
	}
	return report, err
}

// checkServer checks the files of one server.
func (f *Files) checkServer(ctx context.Context, o Options) (report *Report, err error) {
	report, first := newReport(), f.parts[0]
	if rdb.IsFile(first.in) || extension(first.name) == ".rdb" {
		o.KeepExpired = len(f.parts) > 1 || first.aux("aof-base") == "1" || first.aux("aof-preamble") == "1"
		if report, err = Check(ctx, first.in, o); err != nil {
			return nil, first.located(err)
		}
		first.from, first.to = report.End, report.End
		if !o.KeepExpired { // like Redis, ignore what follows, such as the end mark that redis-cli --rdb - leaves
			if first.hasSnapshotAfter(report.End) {
				return nil, first.located(fmt.Errorf("another RDB file follows at offset %d: put the files into one "+
					"directory, or import them one by one", report.End))
			}
			if rest := first.in.Size() - report.End; rest > 0 {
				report.Warnings = append(report.Warnings, fmt.Sprintf("%d bytes after the checksum are ignored", rest))
			}
			return report, nil
		}
	}
	for i, p := range f.parts {
		if p.to, err = aof.CompleteEnd(p.in, p.from, p.in.Size()); err != nil {
			return nil, p.located(err)
		}
		if torn := p.in.Size() - p.to; torn > 0 && i < len(f.parts)-1 {
			return nil, p.located(fmt.Errorf("at offset %d: the file is truncated, although another follows it", p.to))
		} else if torn > 0 {
			report.Warnings = append(report.Warnings, fmt.Sprintf("%s ends in an incomplete command or transaction, "+
				"as after a crash; its last %d bytes, from offset %d, are left out", p.name, torn, p.to))
		}
	}
	err = f.checkCommands(ctx, o, report)
	report.warnOfFlushes()
	return report, err
}

// Import imports the files, for which Check has returned the given report. It writes nothing if that report has
// refusals, if the cluster has data that o.Replace does not cover, or if the data cannot fit. It returns nil only if
// the cluster has kept all of it.
func (f *Files) Import(ctx context.Context, o Options, planned *Report) (*Report, error) {
	if err := planned.Err(); err != nil {
		return nil, err
	}
	o.Name = f.name
	prepare, write := f.clearUnfinished, f.writeSnapshot
	if planned.Commands > 0 {
		prepare, write, o.Import = f.reserve, f.replay, newImportName()
	}
	t := o.connect("commands")
	defer t.Close()
	leftovers, err := f.examine(ctx, t, o, planned)
	if err != nil {
		return nil, err
	}
	before := room.Measure(ctx, o.Target)
	if err := before.Fits(planned.Bytes); err != nil && !o.Replace { // replaced keys make room
		return nil, err
	}
	if err := prepare(ctx, t, o, planned, leftovers); err != nil {
		return nil, err
	}
	report, err := write(ctx, t, o, planned, before)
	if err != nil {
		return nil, withAdvice(err, o, planned)
	}
	return report, nil
}

// writeSnapshot loads files without commands. Other clients may write meanwhile, so it needs no import mode. An import
// that has begun since would take its keys for strays.
func (f *Files) writeSnapshot(
	ctx context.Context, t *apply.Target, o Options, planned *Report, before room.Reading,
) (*Report, error) {
	report, err := f.loadSnapshot(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := refuseOtherImports(ctx, t, planned.Targets(), nil); err != nil {
		return nil, err
	}
	return report, confirm(ctx, t, before, planned, report)
}

func (f *Files) loadSnapshot(ctx context.Context, o Options) (*Report, error) {
	if f.shards {
		return f.loadShards(ctx, o)
	}
	if first := f.parts[0]; first.from > 0 {
		return RDB(ctx, first.in, o)
	}
	return newReport(), nil
}
