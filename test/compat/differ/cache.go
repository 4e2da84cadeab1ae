package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"shoal/test/resptest"
)

// unreadPages is an episode in which another database fills with pages that nobody reads, and a lower maxmemory must
// evict those and no key of the seed. Redis gets neither. Rows that have left memory count as the least used, so seeds
// with values on disk leave it out.
func unreadPages(g *generator) {
	if !g.values.onDisk && !g.smallDisks {
		g.add(evictPages{}, survey{})
	}
}

type evictPages struct{}

const (
	pageDatabase = 7
	pageCount    = 100
	pageBytes    = 4000
)

func (evictPages) run(t *trial) error {
	if err := t.unblock(); err != nil {
		return err
	}
	if err := t.awaitChange(); err != nil || t.memoryLimited {
		return err
	}
	t.logf(nil, "allkeys-lru evicts unread pages of database %d", pageDatabase)
	if err := t.cluster.askEach("config", "set", "maxmemory-policy", "allkeys-lru"); err != nil {
		return err
	}
	before, err := t.dataSizes()
	if err != nil {
		return err
	}
	n := t.cluster.serving()[0]
	if err := t.eventually("the pages are written", func() error { return t.addPages(n) }); err != nil {
		return err
	}
	if err := t.lowerLimits(before); err != nil {
		return err
	}
	err = t.eventually("some pages are evicted, but not most", func() error {
		size, err := n.ask(pageDatabase, "dbsize")
		if left, _ := strconv.Atoi(size.Text); err == nil && (left > pageCount*9/10 || left < pageCount/3) {
			err = fmt.Errorf("%d of %d are left", left, pageCount)
		}
		return err
	})
	if err != nil {
		return err
	}
	// The limits go first: an owner that still evicts would turn to other keys once the pages' coordinator refuses.
	if err := t.cluster.askEach("config", "set", "maxmemory", "0"); err != nil {
		return err
	}
	if err := t.cluster.askEach("config", "set", "maxmemory-policy", "noeviction"); err != nil {
		return err
	}
	return t.eventually("the pages are removed", func() error {
		for i := range pageCount { // FLUSHDB would invalidate the clients' caches
			if _, err := n.ask(pageDatabase, "del", pageKey(i)); err != nil {
				return err
			}
		}
		return nil
	})
}

func pageKey(i int) string { return "page:" + strconv.Itoa(i) }

// addPages writes the pages, and then uses all other keys.
func (t *trial) addPages(n *node) error {
	for i := range pageCount {
		if _, err := n.ask(pageDatabase, "set", pageKey(i), strings.Repeat("p", pageBytes)); err != nil {
			return err
		}
	}
	t.pause(300 * time.Millisecond)
	keys, err := n.ask(t.database, "keys", "*")
	if err == nil {
		_, err = n.ask(t.database, append([]string{"touch", "none"}, texts(keys)...)...)
	}
	t.pause(300 * time.Millisecond) // the coordinator may hear of the uses after the reply
	return err
}

// dataSizes returns the bytes that count toward maxmemory on each serving node. Another site gets no limit here: it
// does not see the reads of the clients, so it may evict the keys that they use.
func (t *trial) dataSizes() (map[*node]int, error) {
	sizes := map[*node]int{}
	for _, n := range t.cluster.serving() {
		info, err := n.ask(0, "info", "memory")
		if err != nil {
			return nil, err
		}
		if sizes[n], err = strconv.Atoi(resptest.InfoField(info.Text, "used_memory_dataset")); err != nil {
			return nil, err
		}
	}
	return sizes, nil
}

// lowerLimits has the owners of the pages evict a quarter of them. They are the nodes that have grown since before.
func (t *trial) lowerLimits(before map[*node]int) error {
	after, err := t.dataSizes()
	for n, size := range after {
		if err == nil && size-before[n] >= pageCount*pageBytes*9/10 {
			_, err = n.ask(0, "config", "set", "maxmemory", strconv.Itoa(size-pageCount*pageBytes/4))
		}
	}
	return err
}
