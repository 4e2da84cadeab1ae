package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// fileOf returns a file with a header, these parts and a checksum.
func fileOf(header string, parts ...string) []byte {
	b := append([]byte(header+strings.Join(parts, "")), opEnd)
	return binary.LittleEndian.AppendUint64(b, checksum(b))
}

// keyOf returns a key with the value of a dump, as it stands in a file.
func keyOf(name string, dump []byte) string {
	return string(dump[:1]) + string(appendText(nil, []byte(name))) + string(dump[1:len(dump)-footer])
}

func openBytes(b []byte) (*File, error) {
	return Open(io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))))
}

// describe reads a file, and returns a line for each record and each piece.
func describe(b []byte) (lines []string, err error) {
	f, err := openBytes(b)
	for err == nil {
		var r Record
		switch r, err = f.Next(); {
		case err == io.EOF:
			return lines, nil
		case err == nil && r.Type == KeyRecord:
			err = f.Pieces(func(v Value) error {
				lines = append(lines, fmt.Sprintf("db %d, %s, expiry %d: %s", r.DB, r.Name, r.Expiry, show(v)))
				return nil
			})
		case err == nil:
			lines = append(lines, fmt.Sprintf("record %d: %s=%s", r.Type, r.Name, r.Text))
		}
	}
	return lines, err
}

const (
	vectorSet    = "\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00"                        // the ID of a module type
	moduleFields = "\x01\x05\x02\x07\x03abcd\x04abcdefgh\x05\x02ab\x00"          // one of each type
	zipmap       = "\x13\x02\x01a\x01\x02bXX\x01c\xfe\x02\x00\x00\x00\x00de\xff" // with unused bytes and a long length
)

// everyOpcode has every opcode, and the types of which testdata has no dumps.
var everyOpcode = fileOf("REDIS0099",
	"\xfa\x09redis-ver\x058.8.0", "\xfa\x05ctime\xc2\x01\x00\x00\x01",
	"\xf7"+vectorSet+"\x02\x01"+moduleFields,
	"\xf5\x04code",
	"\xfe\x03", "\xfb\x05\x01", "\xf4\x40\x64\x01\x00",
	"\xfc\xe8\x03\x00\x00\x00\x00\x00\x00", "\xf8\x09", "\x00\x02ms\x01v",
	"\xfd\x02\x00\x00\x00", "\xf9\xff", "\xf3\x01\x00\x40\x08\x04"+moduleFields, "\x00\x07seconds\xc0\x07",
	"\xfe\x40\x50",
	"\x09\x06zipmap"+zipmap,
	"\x07\x06module"+vectorSet+moduleFields,
	"\x1c\x05array\x04\x01\x09\x00\x00\x01a\x01\x01abcdefgh\x02\x02abcdefgh\x03\x03\x01b",
)

func TestFileWithEveryOpcode(t *testing.T) {
	want := []string{
		"record 2: redis-ver=8.8.0", "record 2: ctime=16777217", "record 3: vectorset=", "record 1: =code",
		"db 3, ms, expiry 1000: 0 v", "record 3: BAhA=", "db 3, seconds, expiry 2000: 0 7",
		"db 80, zipmap, expiry 0: 4 a,b,c,de", "db 80, module, expiry 0: 7 vectorset", "db 80, array, expiry 0: 28 ",
	}
	if got, err := describe(everyOpcode); err != nil || !slices.Equal(got, want) {
		t.Errorf("error %v, records:\n%s", err, strings.Join(got, "\n"))
	}
}

// filesOfDumps returns a file for each dump in testdata.
func filesOfDumps(t testing.TB) (files, payloads [][]byte) {
	for _, name := range []string{"redis-older", "redis-7.0.15", "redis-8.8.0"} {
		all := dumps(t, name)
		for _, key := range slices.Sorted(maps.Keys(all)) {
			files, payloads = append(files, fileOf("REDIS0014", keyOf("k", all[key]))), append(payloads, all[key])
		}
	}
	return files, payloads
}

func TestFilesHoldTheValuesOfDumps(t *testing.T) {
	files, payloads := filesOfDumps(t)
	for i, file := range files {
		v, _ := Decode(payloads[i])
		if got, err := describe(file); err != nil || !slices.Equal(got, []string{"db 0, k, expiry 0: " + show(v)}) {
			t.Errorf("got %q, error %v, want %s", got, err, show(v))
		}
	}
}

func TestEveryTruncationAndChangedByteIsNoticed(t *testing.T) {
	for i := range everyOpcode {
		var located *FileError
		_, err := describe(everyOpcode[:i])
		if !errors.As(err, &located) || located.Offset > int64(i) || !strings.Contains(located.Cause, "truncated") {
			t.Errorf("the first %d bytes: %v", i, err)
		}
		changed := bytes.Clone(everyOpcode)
		changed[i] ^= 0x10
		if _, err := describe(changed); !errors.As(err, &located) {
			t.Errorf("byte %d changed: %v", i, err)
		}
	}
}

func TestHeadersAndChecksums(t *testing.T) {
	const valkeyHash = "\x16\x01k\x01\x01f\x01v\x05\x00\x00\x00\x00\x00\x00\x00"
	for file, want := range map[string]string{
		"REDIS0004\x00\x01k\x01v\xff":                        "<nil>", // before checksums
		"REDIS0006\xff\x00\x00\x00\x00\x00\x00\x00\x00":      "<nil>", // rdbchecksum no
		"REDIS0006\xff\x01\x00\x00\x00\x00\x00\x00\x00":      "at offset 18: the file is corrupt: its checksum is",
		string(fileOf("VALKEY080", valkeyHash)):              "<nil>",
		string(fileOf("REDIS0012", valkeyHash)):              "at offset 10: type 22 is unknown",
		string(fileOf("VALKEY080", "\x18\x01k")):             "at offset 10: type 24 is unknown",
		string(fileOf("VALKEY080", "\xf3")):                  "at offset 10: Valkey was importing slots",
		string(fileOf("REDIS0010", "\x10\x01k\x03abc")):      `at offset 16, in key "k": a listpack is malformed`,
		string(fileOf("REDIS0006", "\x03\x01k\x01\x00\xfd")): `at offset 15, in key "k": a score is not a number`,
		"*1\r\n$4\r\nPING\r\n":                               "at offset 0: ",
	} {
		if _, err := describe([]byte(file)); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", file, err, want)
		}
	}
}

func allocatedBy(fn func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	fn()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// padded is a file that continues with zeros.
type padded []byte

func (p padded) ReadAt(b []byte, at int64) (int, error) {
	clear(b)
	copy(b, p[min(at, int64(len(p))):])
	return len(b), nil
}

func TestAbsurdLengthsAllocateNothing(t *testing.T) {
	const gigabyte, huge = "\x80\x40\x00\x00\x00", "\x81\xff\xff\xff\xff\xff\xff\xff\xff"
	for _, key := range []string{
		"\x00" + gigabyte, "\x00\x01k" + gigabyte, "\x00\x01k" + huge, "\x01\x01k" + huge, "\x13\x01k" + huge,
		"\x00\x01k\xc3\x02" + gigabyte + "\x00a", "\x00\x01k\xc3" + huge + huge,
		"\x0b\x01k\x08\x08\x00\x00\x00\xff\xff\xff\x7f",
	} {
		var err error
		allocated := allocatedBy(func() {
			f, _ := Open(io.NewSectionReader(padded("REDIS0010"+key), 0, 4<<30))
			if _, err = f.Next(); err == nil {
				_, err = f.Next()
			}
		})
		if !errors.As(err, new(*FileError)) || allocated > 2*windowSize {
			t.Errorf("%q: error %v, %d bytes allocated", key, err, allocated)
		}
	}
}

func TestLargeValuesComeInPiecesAndCanBeReadAgain(t *testing.T) {
	hash, list := Value{Kind: Hash}, Value{Kind: List}
	stream := Value{Kind: Streams, Stream: &Stream{Counts: true, Groups: []Group{{Name: []byte("g")}}}}
	for i := range 2500 {
		item := fmt.Appendf(nil, "%0300d", i)
		hash.Items, hash.Deadlines = append(hash.Items, item, item), append(hash.Deadlines, int64(i+1))
		list.Items = append(list.Items, item)
		stream.Stream.Entries = append(stream.Stream.Entries, Entry{ID{1, uint64(i)}, [][]byte{item, item}})
	}
	for _, want := range []Value{hash, list, stream} {
		f, err := openBytes(fileOf("REDIS0012", keyOf("k", want.Append(nil))))
		if _, errNext := f.Next(); err != nil || errNext != nil {
			t.Fatal(err, errNext)
		}
		stop := errors.New("stop")
		for range 2 {
			if err := f.Pieces(func(Value) error { return stop }); err != stop {
				t.Fatalf("after the first piece: %v", err)
			}
			var got Value
			pieces := 0
			err := f.Pieces(func(v Value) error {
				pieces++
				if got.Stream != nil {
					v.Stream.Entries = append(got.Stream.Entries, v.Stream.Entries...)
				}
				v.Items, v.Deadlines = append(got.Items, v.Items...), append(got.Deadlines, v.Deadlines...)
				got = v
				return nil
			})
			if err != nil || pieces != 3 || !reflect.DeepEqual(got, want) {
				t.Errorf("kind %d: error %v, %d pieces, or a different value", want.Kind, err, pieces)
			}
		}
		_ = f.Pieces(func(Value) error { return stop })
		if _, err := f.Next(); err != io.EOF {
			t.Errorf("kind %d: at the end: %v", want.Kind, err)
		}
	}
}

func TestStreamsOfRedis88(t *testing.T) {
	v, err := Decode(dumps(t, "redis-8.8.0")["stream"])
	if err != nil {
		t.Fatal(err)
	}
	s := v.Stream
	var owners []int
	for _, p := range s.Groups[0].Pending {
		owners = append(owners, p.Consumer)
	}
	if !slices.Equal(owners, []int{Released, Released, 0}) || len(s.Entries) != 3 || s.Deduplicated != 1 {
		t.Errorf("got %+v", s)
	}
	s.Deduplicated = 0
	if again, err := Decode(v.Append(nil)); err != nil || !reflect.DeepEqual(again, v) {
		t.Errorf("written and read again: %+v, error %v", again.Stream, err)
	}
}

// FuzzFile checks that any input is either read or located, and that RESTORE would accept each whole value.
func FuzzFile(f *testing.F) {
	files, _ := filesOfDumps(f)
	for _, file := range append(files, everyOpcode) {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		file, err := openBytes(b)
		for err == nil {
			var r Record
			if r, err = file.Next(); err != nil || r.Type != KeyRecord || r.Kind == Module || r.Kind == Array {
				continue
			}
			var pieces []Value
			err = file.Pieces(func(v Value) error {
				pieces = append(pieces, v)
				return nil
			})
			if err == nil && len(pieces) == 1 && (pieces[0].Items != nil || r.Kind == Streams) {
				if again, err := Decode(pieces[0].Append(nil)); err != nil || show(again) != show(pieces[0]) {
					t.Fatalf("%s is written and read as %s, error %v", show(pieces[0]), show(again), err)
				}
			}
		}
		var located *FileError
		if err != io.EOF && (!errors.As(err, &located) || located.Cause == "" || located.Offset > int64(len(b))) {
			t.Fatalf("error %#v", err)
		}
	})
}
