package load

import (
	"bytes"
	"fmt"
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/rdb"
)

// command holds the arguments of a command for go-redis.
type command []any

// wholeKey returns the command that overwrites a key with a value of one piece. Small parts are copied, because each
// would keep a whole buffer of the file in memory while its batch waits.
func wholeKey(k *key) command {
	name := bytes.Clone(k.Name)
	if k.Kind != rdb.String {
		return command{"RESTORE", name, k.Expiry, k.last.Append(nil), "REPLACE", "ABSTTL"}
	}
	value := k.last.Items[0]
	if len(value) < rdb.PieceBytes {
		value = bytes.Clone(value)
	}
	if k.Expiry != 0 {
		return command{"SET", name, value, "PXAT", k.Expiry}
	}
	return command{"SET", name, value}
}

// beforePieces returns the commands that prepare a key for its pieces.
func beforePieces(k *key) []command {
	if k.Kind == rdb.Streams {
		return []command{{"RESTORE", k.Name, k.Expiry, groupsOf(k.last.Stream), "REPLACE", "ABSTTL"}}
	}
	return []command{{"DEL", k.Name}}
}

// groupsOf returns the dump of a stream that has only the groups of s. Commands could restore neither the times of
// consumers nor pending entries that were deleted.
func groupsOf(s *rdb.Stream) []byte {
	empty := rdb.Value{Kind: rdb.Streams, Stream: &rdb.Stream{Counts: true, Activity: s.Activity, Groups: s.Groups}}
	return empty.Append(nil)
}

// addPiece returns the commands that add a piece to a collection.
func addPiece(name []byte, v rdb.Value) (list []command) {
	switch v.Kind {
	case rdb.List:
		return []command{command{"RPUSH", name}.with(v.Items)}
	case rdb.Set:
		return []command{command{"SADD", name}.with(v.Items)}
	case rdb.SortedSet:
		add := command{"ZADD", name}
		for i, member := range v.Items {
			add = append(add, strconv.FormatFloat(v.Scores[i], 'g', -1, 64), member)
		}
		return []command{add}
	case rdb.Hash:
		list = append(list, command{"HSET", name}.with(v.Items))
		for i, at := range v.Deadlines {
			if at != 0 {
				at = min(at, causal.MaxFieldDeadline)
				list = append(list, command{"HPEXPIREAT", name, at, "FIELDS", 1, v.Items[2*i]})
			}
		}
	case rdb.Streams:
		for _, e := range v.Stream.Entries {
			list = append(list, command{"XADD", name, streamID(e.ID)}.with(e.Fields))
		}
	}
	return list
}

// afterPieces returns the commands that complete a key.
func afterPieces(k *key) (list []command) {
	if s := k.last.Stream; s != nil {
		list = append(list, command{
			"XSETID", k.Name, streamID(s.Last), "ENTRIESADDED", s.Added, "MAXDELETEDID", streamID(s.Deleted),
		})
		// A group treats entries that were added after it was positioned as new, if another node coordinated them.
		for _, g := range s.Groups {
			list = append(list, command{"XGROUP", "SETID", k.Name, g.Name, streamID(g.Last), "ENTRIESREAD", g.Read})
		}
	}
	return append(list, setExpiry(k)...)
}

// setExpiry returns the command that gives a key its TTL, if it has one.
func setExpiry(k *key) []command {
	if k.Expiry == 0 {
		return nil
	}
	return []command{{"PEXPIREAT", k.Name, k.Expiry}}
}

func (c command) with(items [][]byte) command {
	for _, x := range items {
		c = append(c, x)
	}
	return c
}

func streamID(id rdb.ID) string { return fmt.Sprintf("%d-%d", id.Ms, id.Seq) }

// libraryName names a library by its first line, such as "#!lua name=locks".
func libraryName(code []byte) string {
	line, _, _ := bytes.Cut(code, []byte("\n"))
	return fmt.Sprintf("the function library %.100q", line)
}
