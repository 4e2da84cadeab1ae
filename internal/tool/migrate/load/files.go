package load

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/aof"
)

// Files is the data of one server on disk: an RDB file, or append-only files, the first of which may be or begin with
// an RDB file.
type Files struct {
	parts []*part
	name  string // identifies the import in the cluster
}

// Open opens an RDB file, an append-only file, an append-only directory or its manifest, or a server's data directory.
func Open(path string) (*Files, error) {
	paths, err := locate(path)
	if err != nil {
		return nil, err
	}
	absolute, err := filepath.Abs(paths[0])
	if err != nil {
		return nil, err
	}
	f := &Files{name: fmt.Sprintf("file-%.6x", sha256.Sum256([]byte(absolute)))}
	for _, path := range paths {
		p, err := openPart(path)
		if err != nil {
			f.Close()
			return nil, err
		}
		f.parts = append(f.parts, p)
	}
	return f, nil
}

// Close closes the files.
func (f *Files) Close() {
	for _, p := range f.parts {
		_ = p.file.Close() // it was only read
	}
}

// Paths returns the files in the order in which they are read.
func (f *Files) Paths() (paths []string) {
	for _, p := range f.parts {
		paths = append(paths, p.file.Name())
	}
	return paths
}

// Size returns the bytes of all files, which is where Options.Progress ends.
func (f *Files) Size() (bytes int64) {
	for _, p := range f.parts {
		bytes += p.in.Size()
	}
	return bytes
}

// Check reads all files and reports what Import would do, like the function Check.
func (f *Files) Check(ctx context.Context, o Options) (report *Report, err error) {
	report, first := newReport(), f.parts[0]
	if rdb.IsFile(first.in) || filepath.Ext(first.file.Name()) == ".rdb" {
		o.KeepExpired = len(f.parts) > 1 || first.aux("aof-base") == "1" || first.aux("aof-preamble") == "1"
		if report, err = Check(ctx, first.in, o); err != nil {
			return nil, first.located(err)
		}
		first.from, first.to = report.End, report.End
		if !o.KeepExpired { // like Redis, ignore what follows, such as the end mark that redis-cli --rdb - leaves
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
				"as after a crash; its last %d bytes, from offset %d, are left out", p.file.Name(), torn, p.to))
		}
	}
	return report, f.checkCommands(ctx, o, report)
}

func (p *part) located(err error) error { return fmt.Errorf("%s: %w", p.file.Name(), err) }

// Import imports the files, for which Check has returned the given report. It writes nothing if that report has
// refusals, or if the cluster has data that o.Replace does not cover.
func (f *Files) Import(ctx context.Context, o Options, planned *Report) (*Report, error) {
	if err := planned.Err(); err != nil {
		return nil, err
	}
	o.Name = f.name
	t := o.connect("commands")
	defer t.Close()
	if err := refuseOtherImports(ctx, t, planned.Targets()); err != nil {
		return nil, err
	}
	if err := refuseOverwrites(ctx, t, planned, o.Replace); err != nil {
		return nil, err
	}
	var report *Report
	var err error
	if planned.Commands > 0 {
		report, err = f.replay(ctx, t, o, planned)
	} else {
		report, err = f.loadSnapshot(ctx, o)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nThe import is incomplete. To start again, repeat the command with --replace", err)
	}
	report.Commands, report.Warnings = planned.Commands, planned.Warnings
	return report, nil
}

func (f *Files) loadSnapshot(ctx context.Context, o Options) (*Report, error) {
	if first := f.parts[0]; first.from > 0 {
		return RDB(ctx, first.in, o)
	}
	return newReport(), nil
}
