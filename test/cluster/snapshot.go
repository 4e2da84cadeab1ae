package cluster

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"shoal/internal/snapshot"
	"shoal/internal/types"
	"shoal/ring"
)

// SnapshotOf reads the partition of a key through a node, and returns its entries by key.
func SnapshotOf(t *testing.T, m *Machine, key string, options ...any) (map[string]snapshot.Entry, error) {
	c, ctx := m.Client().Conn(), t.Context()
	defer c.Close()
	var cluster snapshot.Cluster
	if err := json.Unmarshal([]byte(c.Do(ctx, "SNAPSHOT", "INFO").Val().(string)), &cluster); err != nil {
		t.Fatal(err)
	}
	partition := int(ring.SlotOf([]byte(key))) * cluster.Partitions / ring.Slots
	stream, err := "", c.Do(ctx, append([]any{"SNAPSHOT", "OPEN", partition}, options...)...).Err()
	for err == nil {
		var chunk string
		chunk, err = c.Do(ctx, "SNAPSHOT", "READ").Text()
		stream += chunk
	}
	if err != redis.Nil {
		return nil, err
	}
	entries := map[string]snapshot.Entry{}
	for r := snapshot.NewReader(strings.NewReader(stream)); ; {
		e, err := r.Next()
		if err == io.EOF {
			return entries, nil
		} else if err != nil {
			return nil, err
		}
		entries[string(e.Key)] = e
	}
}

func SavedNumber(t *testing.T, e snapshot.Entry) int64 {
	row, err := types.ExportRow(e.Row)
	if err != nil {
		t.Fatal(err)
	}
	n, _ := types.ParseInt(row.Value.Items[0])
	return n
}
