package scan

import (
	"context"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/load"
)

// Copy makes some keys of the target equal to those of one server. The keys are listed by their database in the target.
// It leaves out the keys that the server does not own.
func Copy(ctx context.Context, c Config, keys map[int][]string) (err error) {
	s := &source{options: c.Source(), clients: map[int]*redis.Client{}}
	defer s.close()
	if s.deadlines, err = load.HasCommand(ctx, s.client(0), "PEXPIRETIME"); err != nil {
		return err
	}
	copier := newCopier(&c)
	defer copier.target.Close()
	copier.source = s
	for db, names := range keys {
		if err := copier.copy(ctx, c.Databases.Source(db), names); err != nil {
			return err
		}
	}
	return nil
}
