package engine

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// A large value has its own block, so its neighbors can be read without it.
func TestALargeValueHasABlockOfItsOwn(t *testing.T) {
	blocks := func(key, value string) (n uint64) {
		s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
		must(t, s.Create(0))
		for i := range 10 {
			set(t, s, 0, fmt.Sprint("small", i), "v", 0)
		}
		set(t, s, 0, key, value, 0)
		fs := s.opt.FS
		must(t, closeSpilled(s))
		s = mustOpen(t, testOptions(fs, 2, EverySec))
		levels, err := s.sorted.DB.SSTables(pebble.WithProperties())
		must(t, err)
		for _, tables := range levels {
			for i := range tables {
				n += tables[i].Properties.NumDataBlocks
			}
		}
		must(t, s.Close())
		return n
	}
	var names [][]byte
	for i := range 10 {
		key := fmt.Append(nil, "small", i)
		names = append(names, format.AppendRow(nil, Ref{Slot: slotOf(string(key)), Key: key}))
	}
	slices.SortFunc(names, bytes.Compare)
	middle, _ := format.ParseRow(names[5]) // other keys sort before and after it
	key := string(middle.Key)
	if few, more := blocks(key, "v"), blocks(key, strings.Repeat("v", 1<<20)); more != few+2 {
		t.Errorf("%d blocks without a large value, %d with one", few, more)
	}
}

// A flipped bit in a large block is detected at once. Pebble's own check of this block would take minutes.
func TestACorruptLargeBlockIsDetectedQuickly(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	rng := rand.New(rand.NewPCG(7, 7))
	large := make([]byte, 4<<20)
	for i := range large {
		large[i] = byte(rng.Uint32())
	}
	key := strings.Repeat("large", 12) // after the others: rows are ordered by slot
	set(t, s, 0, key, string(large), 0)
	for i := range 400 { // so that the replica's clock is in another block
		set(t, s, 0, fmt.Sprint("small", i), string(large[i*100:][:100]), 0)
	}
	must(t, closeSpilled(s))
	o := testOptions(fs, 2, EverySec)
	s = mustOpen(t, o)
	if get(t, s, 0, key, 0) != string(large) || get(t, s, 0, "small1", 0) != string(large[100:200]) {
		t.Fatal("what is not corrupt is not read")
	}
	must(t, s.Close())
	names, err := fs.List("data/rows")
	must(t, err)
	flipped := 0
	for _, name := range names {
		info, err := fs.Stat("data/rows/" + name)
		must(t, err)
		if !strings.HasSuffix(name, ".sst") || info.Size() < int64(len(large)) {
			continue
		}
		f, err := fs.OpenReadWrite("data/rows/"+name, vfs.WriteCategoryUnspecified)
		must(t, err)
		var b [2]byte // two bits, because Pebble may locate a single one quickly
		_, err = f.ReadAt(b[:], info.Size()/2)
		must(t, err)
		_, err = f.WriteAt([]byte{b[0] ^ 1, b[1] ^ 1}, info.Size()/2)
		must(t, err)
		must(t, f.Close())
		flipped++
	}
	if flipped != 1 {
		t.Fatalf("%d tables hold the large value", flipped)
	}
	began := time.Now()
	s = mustOpen(t, testOptions(fs, 3, EverySec))
	if _, err := s.Row(refOf(0, key)); !errors.Is(err, ErrUnreadable) {
		t.Fatalf("the corrupt row: %v", err)
	}
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("took %v", took)
	}
	must(t, s.Close())
}
