package main

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/internal/tool/migrate/follow"
	"shoal/internal/tool/remote"
	"shoal/internal/transport/secure"
)

const (
	sourcePasswordVariable = "SHOAL_SOURCE_PASSWORD"
	minSpoolSize           = 1 << 20
)

// liveFlags holds the flags of shoal import that concern a running source.
type liveFlags struct {
	flags *pflag.FlagSet

	state, spoolSize, passwordFile string
	tls                            secure.Files
	finish, freeze, frozen, abort  bool
}

func (l *liveFlags) add(to *pflag.FlagSet) {
	f := pflag.NewFlagSet("live", pflag.ContinueOnError)
	f.StringVar(&l.state, "state", "shoal-import", "`directory` for the progress, snapshot and spool of a live import")
	f.StringVar(&l.spoolSize, "spool-size", "4GiB", "`bytes` of commands that may wait in the state directory")
	f.StringVar(&l.passwordFile, "source-password-file", "",
		"`file` with the source's password; or set "+sourcePasswordVariable)
	f.StringVar(&l.tls.CA, "source-cacert", "",
		"`file` with the CA certificates (PEM) that verify a rediss:// source (default: the system's)")
	f.StringVar(&l.tls.Cert, "source-cert", "", "`file` with a client certificate (PEM) for the source")
	f.StringVar(&l.tls.Key, "source-key", "", "`file` with that certificate's key (PEM)")
	f.BoolVar(&l.finish, "finish", false, "cut over: compare all keys, ask for a write freeze, and end the import")
	f.BoolVar(&l.freeze, "freeze", false, "with --finish: freeze the source at the right moment, by CONFIG SET")
	f.BoolVar(&l.frozen, "frozen", false, "with --finish: all clients that write to the source have been stopped")
	f.BoolVar(&l.abort, "abort", false, "give up a live import, and let clients write to its databases")
	l.flags = f
	to.AddFlagSet(f)
}

// runImport chooses between a file and a running source.
func runImport(c *cobra.Command, i *importFlags, args []string) error {
	l := &i.live
	if len(args) == 0 && !l.finish && !l.abort {
		return wrong(errors.New("import needs one source, such as dump.rdb or redis://host:6379"))
	}
	if len(args) == 0 || strings.Contains(args[0], "://") {
		return importLive(c, i, args)
	}
	var err error
	l.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			err = wrong(fmt.Errorf("--%s is for a running source, such as redis://host:6379", f.Name))
		}
	})
	if err != nil {
		return err
	}
	return i.importFiles(c, args[0])
}

func importLive(c *cobra.Command, i *importFlags, args []string) error {
	redis.SetLogger(&logging.VoidLogger{}) // the importer reports failed connections itself
	o, err := i.live.options(args)
	switch {
	case err != nil:
		return wrong(err)
	case i.check:
		return wrong(errors.New("--check is for files: fetch one with redis-cli --rdb dump.rdb"))
	case i.options.Replace:
		return wrong(errors.New("--replace is for files: a live import needs empty databases"))
	}
	o.Out = c.OutOrStdout()
	if o.Finish != "" {
		err := follow.RequestFinish(c.Context(), o.Dir, o.Finish, o.Out)
		if !errors.Is(err, follow.ErrNoFollower) {
			return err
		} else if len(args) == 0 {
			return fmt.Errorf("%w: check --state, or add --finish to the command that began the import", err)
		}
	}
	if err := i.connect(c); err != nil {
		return err
	}
	o.Options = i.options
	if i.live.abort {
		return follow.Abort(c.Context(), o)
	}
	return follow.Run(c.Context(), o)
}

func (l *liveFlags) options(args []string) (o follow.Options, err error) {
	switch {
	case l.abort && l.finish:
		return o, errors.New("--abort and --finish exclude each other")
	case l.freeze && l.frozen:
		return o, errors.New("--freeze and --frozen exclude each other")
	case (l.freeze || l.frozen) && !l.finish:
		return o, errors.New("--freeze and --frozen need --finish")
	case l.freeze:
		o.Finish = follow.Freeze
	case l.frozen:
		o.Finish = follow.Frozen
	case l.finish:
		o.Finish = follow.AwaitFreeze
	}
	size, err := humanize.ParseBytes(l.spoolSize)
	if err != nil || size < minSpoolSize || size > math.MaxInt64 {
		return o, fmt.Errorf("--spool-size must be a size of at least 1MiB, such as 4GiB, not %q", l.spoolSize)
	}
	o.Dir, o.SpoolSize = l.state, int64(size)
	if len(args) > 0 {
		o.Source, err = l.source(args[0])
	}
	return o, err
}

// source parses redis://[[user][:password]@]host[:port]. Its errors do not repeat the URL, which may hold a password.
func (l *liveFlags) source(text string) (o remote.Options, err error) {
	u, err := url.Parse(text)
	switch {
	case err != nil, u.Scheme != "redis" && u.Scheme != "rediss", u.Hostname() == "", strings.ContainsAny(text, "?#"):
		return o, errors.New("the source must have the form redis://user:password@host:port, or rediss:// for TLS; " +
			"percent-encode special characters in the password, or use --source-password-file")
	case u.Path != "" && u.Path != "/":
		return o, errors.New("an import covers all databases of the source: remove the end of the URL after the port")
	case u.Scheme == "redis" && l.tls != secure.Files{}:
		return o, errors.New("--source-cacert, --source-cert and --source-key need a rediss:// source")
	}
	o.Addr, o.User = u.Host, u.User.Username()
	if u.Port() == "" {
		o.Addr = net.JoinHostPort(u.Hostname(), "6379")
	}
	if o.Password, _ = u.User.Password(); o.Password == "" {
		o.Password, err = passwordFile(l.passwordFile, slog.New(slog.DiscardHandler))
	}
	if o.Password == "" {
		o.Password = os.Getenv(sourcePasswordVariable)
	}
	switch {
	case err == nil && o.User != "" && o.Password == "":
		err = errors.New("the source has a user but no password: a password alone is written redis://:password@host")
	case err == nil && u.Scheme == "rediss":
		o.TLS, err = secure.Client(l.tls)
	}
	return o, err
}
