package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/snapshot"
)

// Snapshots reads snapshots of a cluster's partitions. It is safe for concurrent use.
type Snapshots struct{ Options }

// Info describes the cluster.
func (s Snapshots) Info(ctx context.Context) (snapshot.Info, error) {
	c := s.Client(0)
	defer c.Close()
	var info snapshot.Info
	err := decodeReply(c.Do(ctx, "SNAPSHOT", "INFO"), &info)
	return info, err
}

// Open takes a snapshot of a partition. With partial, it accepts one that may lack acknowledged writes, because too few
// owners are reachable. After any error, here or in Read, the caller may open the partition again.
func (s Snapshots) Open(ctx context.Context, partition int, partial bool) (*Snapshot, error) {
	client := s.Client(0)
	r := &Snapshot{ctx: ctx, client: client, conn: client.Conn()}
	args := []any{"SNAPSHOT", "OPEN", partition}
	if partial {
		args = append(args, "PARTIAL")
	}
	if err := decodeReply(r.conn.Do(ctx, args...), &r.Header); err != nil {
		_ = r.Close() // the first error is more useful
		return nil, err
	}
	return r, nil
}

func decodeReply[T snapshot.Info | snapshot.Header](reply *redis.Cmd, into *T) error {
	text, err := reply.Text()
	switch {
	case redis.HasErrorPrefix(err, "unknown command"):
		return errors.New("the node cannot take snapshots: upgrade all nodes to 0.3.0 or later")
	case err != nil:
		return err
	}
	if err := json.NewDecoder(strings.NewReader(text)).Decode(into); err != nil {
		return fmt.Errorf("the node's reply to SNAPSHOT is malformed: %w", err)
	}
	return nil
}

// Snapshot is the stream of a partition's entries, for a snapshot.Reader. It has a connection of its own.
type Snapshot struct {
	snapshot.Header

	ctx    context.Context
	client *redis.Client
	conn   *redis.Conn
	unread string
	ended  bool
}

// Read returns io.EOF only after the whole snapshot.
func (r *Snapshot) Read(p []byte) (int, error) {
	for r.unread == "" && !r.ended {
		chunk, err := r.conn.Do(r.ctx, "SNAPSHOT", "READ").Text()
		switch {
		case errors.Is(err, redis.Nil):
			r.ended = true
		case errors.Is(err, io.EOF):
			return 0, errors.New("the node closed the connection before the end of the snapshot")
		case err != nil:
			return 0, err
		}
		r.unread = chunk
	}
	if r.unread == "" {
		return 0, io.EOF
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// Close ends the connection, which releases the snapshot.
func (r *Snapshot) Close() error { return errors.Join(r.conn.Close(), r.client.Close()) }
