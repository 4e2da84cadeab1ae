package rdb

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// dumps reads what Redis has written, by name.
func dumps(t testing.TB, file string) map[string][]byte {
	t.Helper()
	f, err := os.Open("testdata/" + file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	list := map[string][]byte{}
	for s := bufio.NewScanner(f); s.Scan(); {
		name, text, _ := strings.Cut(s.Text(), ": ")
		if list[name], err = hex.DecodeString(text); err != nil {
			t.Fatal(err)
		}
	}
	return list
}

// show writes a value in short: what is longer than 20 bytes as its length.
func show(v Value) string {
	var words []string
	for i, item := range v.Items {
		word := string(item)
		if len(word) > 20 {
			word = fmt.Sprintf("%d bytes", len(word))
		}
		if v.Kind == SortedSet {
			word += fmt.Sprint("=", v.Scores[i])
		}
		words = append(words, word)
	}
	if v.Stream != nil {
		return showStream(v.Stream)
	}
	return fmt.Sprint(v.Kind, " ", strings.Join(words, ","))
}

func showStream(s *Stream) string {
	text := fmt.Sprintf("19 of %d, last %v, deleted %v:", s.Added, s.Last, s.Deleted)
	for _, e := range s.Entries {
		text += fmt.Sprintf(" %v %s", e.ID, e.Fields)
	}
	for _, g := range s.Groups {
		text += fmt.Sprintf("; %s at %v read %d", g.Name, g.Last, g.Read)
		for _, p := range g.Pending {
			owner := []byte("nobody")
			if p.Consumer != Released {
				owner = g.Consumers[p.Consumer].Name
			}
			text += fmt.Sprintf(", %v by %s %d times", p.ID, owner, p.Times)
		}
	}
	return text
}

func TestWhatRedisHasWritten(t *testing.T) {
	const items = "a,1,12,13,-5,300,70000,-8000000,5000000000,70 bytes,300 bytes,end,-70000"
	for file, want := range map[string]map[string]string{
		"redis-7.0.15": {
			"text": "0 hello", "empty text": "0 ", "number 7": "0 7", "number -300": "0 -300",
			"number 70000":       "0 70000",
			"number -2147483648": "0 -2147483648", "number 12345678901": "0 12345678901", "compressed": "0 3500 bytes",
			"long text":              "0 300 bytes",
			"list":                   "1 a,1,-5,300,70000,5000000000,70 bytes,5000 bytes,-20000000",
			"list with a large item": "1 a,9000 bytes,b",
			"set of numbers":         "2 -3,1,2", "set of larger numbers": "2 -3,1,70000",
			"set of large numbers": "2 1,5000000000", "set": "2 ",
			"hash": "4 a,1,b,64 bytes,n,-1000,m,1000", "large hash": "4 ",
			"sorted set": "5 c=-Inf,a=1,b=2.5,d=1e+300", "large sorted set": "5 c=+Inf,b=2.5,65 bytes=1",
			"stream": "19 of 5, last {5 7}, deleted {2 1}: {1 1} [a 0 b text] {3 1} [a 2 b text] {5 0} [other " +
				"yyyyyyyyyyyyyyyyyyyy] {5 7} [a -70000 b ]; g at {3 1} read -1, {1 1} by c 1 times, {3 1} by c 1 " +
				"times; h at {5 7} read -1",
		},
		"redis-older": {
			"ziplist": "1 " + items, "list of ziplists": "1 " + items, "hash of a ziplist": "4 f,v,n,-300",
			"sorted set of a ziplist": "5 a=1,b=2.5", "sorted set with texts": "5 a=2.5,b=+Inf,c=-Inf",
			"stream": "19 of 2, last {6 0}, deleted {0 0}: {5 0} [data e] {6 0} [data f]; g1 at {5 0} read -1, {1 0} " +
				"by c11 1 times, {2 0} by c11 1 times, {4 0} by c11 1 times, {5 0} by c11 1 times; g2 at {0 0} read -1",
		},
	} {
		for name, dump := range dumps(t, file) {
			v, err := Decode(dump)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			// tables of Redis have no order
			if got := show(v); got != want[name] && (len(want[name]) > 2 || !strings.HasPrefix(got, want[name])) {
				t.Errorf("%s: %s instead of %s", name, got, want[name])
			}
			again, err := Decode(v.Append([]byte("before"))[6:])
			if err != nil || !reflect.DeepEqual(again, v) {
				t.Errorf("%s: what is written of it is read as %s, %v", name, show(again), err)
			}
		}
	}
}

func TestWhatIsCompressed(t *testing.T) {
	v, err := Decode(dumps(t, "redis-7.0.15")["compressed"])
	if want := strings.Repeat("abc", 1000) + strings.Repeat("x", 500); err != nil || string(v.Items[0]) != want {
		t.Errorf("%s, %v", show(v), err)
	}
}

// Whatever a client sends is answered, and takes no more memory than its size allows.
func TestCorruptDumps(t *testing.T) {
	if _, err := Decode(nil); err != ErrChecksum {
		t.Error(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, file := range []string{"redis-7.0.15", "redis-older"} {
		for name, dump := range dumps(t, file) {
			for range 500 {
				b := append([]byte(nil), dump[:len(dump)-8]...)
				b[random.IntN(len(b))]++
				if random.IntN(2) == 0 {
					b = append(b[:random.IntN(len(b)-2)], b[len(b)-2:]...)
				}
				if _, err := Decode(append(b, dump[len(dump)-8:]...)); err == nil {
					t.Fatalf("%s: %x was read", name, b)
				}
				v, err := Decode(binary.LittleEndian.AppendUint64(b, checksum(b)))
				if size := len(show(v)); err == nil && size > 100*len(b) {
					t.Errorf("%s: %d bytes made %d", name, len(b), size)
				}
			}
		}
	}
}

// A few kilobytes that name millions of items, or claim to, are refused before they take the memory of those.
func TestABombIsRefused(t *testing.T) {
	bomb := func(pieces int) []byte { // a list of one listpack full of zeros, each with its length behind it
		packed := []byte{7, 0, 0, 0, 0, 0, 0, 0, 1}
		for range pieces {
			packed = append(packed, 0xe0, 255, 1) // 264 bytes again
		}
		packed = append(packed, 0, endOfPiece)
		b := append(appendLength([]byte{listOfListpacks, 1, 2, 0xc3}, len(packed)),
			appendLength(nil, 8+264*pieces+1)...)
		b = append(append(b, packed...), version, 0)
		return binary.LittleEndian.AppendUint64(b, checksum(b))
	}
	if v, err := Decode(bomb(1000)); err != nil || len(v.Items) != 132001 {
		t.Errorf("a list that repeats itself: %d items, %v", len(v.Items), err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, err := Decode(bomb(100_000)); err != ErrSize {
		t.Errorf("13 million items of 300 KB: %v", err)
	}
	runtime.ReadMemStats(&after)
	if after.TotalAlloc-before.TotalAlloc > 4*roomFirst {
		t.Errorf("they took %d MB", (after.TotalAlloc-before.TotalAlloc)>>20)
	}
}

func TestHashesWithFieldTTLs(t *testing.T) {
	want := Value{Kind: Hash, Items: [][]byte{{'a'}, {'1'}, {'b'}, {'2'}}, Deadlines: []int64{0, 300}}
	for name, dump := range map[string][]byte{
		"own": want.Append(nil),
		"listpack": seal([]byte("\x19\x2c\x01\x00\x00\x00\x00\x00\x00\x16\x16\x00\x00\x00\x06\x00"+
			"\x81a\x02\x01\x01\x00\x01\x81b\x02\x02\x01\xc1\x2c\x02\xff"), 0, deadlinesVersion),
		"Valkey": seal([]byte("\x16\x02\x01a\x011\xff\xff\xff\xff\xff\xff\xff\xff"+
			"\x01b\x012\x2c\x01\x00\x00\x00\x00\x00\x00"), 0, 80),
	} {
		if got, err := Decode(dump); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, error %v", name, got, err)
		}
		for cut := 1; cut < len(dump)-footer; cut++ {
			if _, err := Decode(seal(dump[:cut:cut], 0, deadlinesVersion)); err == nil {
				t.Errorf("%s: the first %d bytes are accepted", name, cut)
			}
		}
	}
}
