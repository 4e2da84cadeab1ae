package migration

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Tests of imports that another client overtakes between two of their steps.

// interposed returns the address of a proxy for a node. It calls before once, when requests have had some words in
// their order, and then passes the last of those requests on.
func interposed(t *testing.T, node *instance, words string, before func()) (addr string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { ln.Close() })
	once := sync.OnceFunc(before)
	awaited := strings.Fields(words)
	var seen atomic.Int32 // all but the last
	serve := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", node.Addr)
		if err != nil {
			return
		}
		defer server.Close()
		var holding sync.Mutex // a client whose request is held does not learn that the node has closed its connection
		go func() {
			_, _ = io.Copy(client, server)
			holding.Lock()
			defer holding.Unlock()
			client.Close()
		}()
		for buffer := make([]byte, 64<<10); err == nil; {
			var n int
			n, err = client.Read(buffer)
			switch i := seen.Load(); {
			case !bytes.Contains(buffer[:n], []byte("\r\n"+awaited[i]+"\r\n")):
			case int(i) < len(awaited)-1:
				seen.Store(i + 1)
			default:
				holding.Lock()
				once()
				holding.Unlock()
			}
			_, _ = server.Write(buffer[:n])
		}
	}
	go func() {
		for client, err := ln.Accept(); err == nil; client, err = ln.Accept() {
			go serve(client)
		}
	}()
	return ln.Addr().String()
}

func TestAWriteJustBeforeTheImportModeStopsTheImport(t *testing.T) {
	t.Parallel()
	source, c := startLogging(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "imported")
	client := c.client(0)
	for _, args := range [][]string{
		{"import", "redis://" + source.Addr, "--state", t.TempDir()},
		{"import", filepath.Join(source.Data, "appendonlydir")},
	} {
		c.do(0, "FLUSHALL")
		at := interposed(t, c.instance, "BEGIN", func() { client.Set(t.Context(), "k", "client", 0) })
		requireText(t, runShoal(t, 1, append(args, "--at", at)...), "database 0 of the cluster is not empty")
		requireReply(t, c.instance, 0, "client", "GET", "k")
		requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
	}
}

func TestTheImportOfASnapshotFailsIfAnotherImportHasBegun(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "imported")
	client := c.client(0)
	at := interposed(t, c.instance, "imported", func() { client.Do(t.Context(), "IMPORT", "BEGIN", 0) })
	requireText(t, runShoal(t, 1, "import", saved(source), "--at", at), "another import is writing to database 0")
}

func TestADatabaseStaysReadOnlyUntilItsKeysArePutBack(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "SET", "k", "old")
	client := c.client(0)
	at := interposed(t, c.instance, "imported", func() { client.Do(t.Context(), "ACL", "SETUSER", "default", "-copy") })
	out := runShoal(t, 1, "import", logFile(t, "SET k imported\nDEL k"), "--replace", "--at", at)
	requireText(t, out, "its databases stay read-only")
	if err := client.Set(t.Context(), "k", "client", 0).Err(); err == nil {
		t.Error("the database has accepted a write that --set-aside put-back would undo")
	}
	c.do(0, "ACL", "SETUSER", "default", "+copy")
	importFile(t, c, 0, "--set-aside put-back", "Put back 1 key")
	requireReply(t, c.instance, 0, "old", "GET", "k")
	requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
}

func TestADatabaseThatLeavesAnImportDoesNotKeepTheOthersFromBeingPutBack(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "SET", "k", "old")
	c.do(1, "SET", "k", "old")
	client := c.client(1)
	at := interposed(t, c.instance, "imported", func() {
		client.Do(t.Context(), "IMPORT", "END", 1)
		client.Set(t.Context(), "k", "client", 0)
	})
	log := logFile(t, "SET k imported\nSELECT 1\nSET k imported")
	requireText(t, runShoal(t, 1, "import", log, "--replace", "--at", at), "the databases [1] have left this import")
	requireReply(t, c.instance, 0, "old", "GET", "k")
	requireReply(t, c.instance, 1, "client", "GET", "k")
	requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
}

func TestALogThatCausesEvictionsIsUndone(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, "--maxmemory", "1mb", "--maxmemory-policy", "volatile-lru")
	c.do(0, "SET", "k", "old")
	client := c.client(1)
	at := interposed(t, c.instance, "imported", func() {
		client.Set(t.Context(), "cached", strings.Repeat("x", 2<<20), time.Hour)
	})
	out := runShoal(t, 1, "import", logFile(t, "SET k imported"), "--replace", "--at", at)
	requireText(t, out, "the nodes have evicted")
	requireReply(t, c.instance, 0, "old", "GET", "k")
	requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
}

func TestAnInterruptDoesNotStopTheDeletionOfOldValues(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	c.do(0, "SET", "k", "old")
	deleting, reached := context.WithCancel(t.Context())
	resumed, resume := context.WithCancel(t.Context())
	at := interposed(t, c.instance, "EXEC exists del", func() {
		reached()
		<-resumed.Done()
	})
	importer := startShoal(t, "import", logFile(t, "SET k imported"), "--replace", "--at", at)
	eventually(t, "the first deletion", func() error {
		if deleting.Err() == nil {
			return errors.New("the importer has not reached it")
		}
		return nil
	})
	importer.signal(syscall.SIGINT)
	must(t, importer.Await(t.Context(), "its note on the interrupt", func() error {
		if !strings.Contains(importer.Output(), "Ctrl-C again") {
			return errors.New("it has not printed one")
		}
		return nil
	}))
	resume()
	if status := importer.wait(); status != 0 {
		t.Fatalf("the exit status is %d:\n%s", status, importer.Output())
	}
	requireReply(t, c.instance, 0, "[k]", "KEYS", "*")
	requireReply(t, c.instance, 0, "imported", "GET", "k")
	requireReply(t, c.instance, 0, "[]", "IMPORT", "STATUS")
}

func TestTheImportOfALargeKeyFailsIfAnotherClientChangesIt(t *testing.T) {
	t.Parallel()
	source, c := startRedis(t, redis74), startCluster(t, 1)
	client := c.client(0)
	overtake := func(before, want string, args ...any) {
		t.Helper()
		at := interposed(t, c.instance, before, func() { client.Do(t.Context(), args...) })
		requireText(t, runShoal(t, 1, "import", saved(source), "--replace", "--at", at), want)
	}
	addPieces(source, func(word string) []any { return []any{"RPUSH", "large", word} })
	source.do(0, "EXPIRE", "large", 59) // a TTL that is about to pass excuses only a missing key
	overtake("third", "3001 elements instead of 3000", "RPUSH", "large", "first")

	source.do(0, "DEL", "large")
	source.do(0, "EVAL", "for i = 1, 3000 do redis.call('HSET', KEYS[1], i, 'v') end return 0", 1, "large")
	source.do(0, "HEXPIRE", "large", 59, "FIELDS", 1, 1)
	overtake("HLEN", "2998 elements instead of 3000", "HDEL", "large", 2, 3)
}
