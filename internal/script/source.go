package script

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"

	"shoal/internal/types"
)

// Source is the first argument of a script operation: the code of a script or library, and what the node that executes
// it must know about the caller.
type Source struct {
	Code     []byte
	SHA      []byte          // of the code, in lower-case hexadecimal; set instead of Code in a decoded reference
	User     string          // ACL user whose rules apply to the script's commands; "" if there are no restrictions
	Settings *types.Settings // of the node that the client is connected to; nil for the defaults
	Tracked  bool            // the caller wants to know which keys the script reads; see types.Reads
}

// trackedMark precedes a source or reference that is Tracked. It needs feature level 4.
const trackedMark = 2

// settingsComment begins a last line of the code that lists the settings. It is a Lua comment, so a release that does
// not know it runs the script with the default settings. A negative setting is written in two's complement, because
// earlier releases recognize the line only if it has no signs.
const settingsComment = "\n--shoal-settings"

// Encode returns the source with its code, in the form that all releases know. It does not copy the code if there is
// no user and no changed setting.
func (s Source) Encode() []byte {
	b := slices.Clip(s.Code)
	if s.User != "" { // no program begins with a zero byte, and no user name contains one
		b = append([]byte("\x00"+s.User+"\x00"), b...)
	}
	if s.Tracked {
		b = append([]byte{trackedMark}, b...)
	}
	_, imitated := cutSettings(s.Code) // only the last such line counts
	if !s.Settings.IsDefault() || imitated != nil {
		b = append(b, settingsComment...)
		for _, n := range cmp.Or(s.Settings, &types.DefaultSettings) {
			b = strconv.AppendUint(append(b, ' '), uint64(n), 10)
		}
	}
	return b
}

// A reference is referenceMark, the SHA1 in shaDigits digits, the length and name of the user, and the settings unless
// they are the defaults. All numbers are varints.
const (
	referenceMark = 1 // no program begins with this byte
	shaDigits     = 40
)

// AppendReference appends what stands for the source of a run where the receiver has the code already; see types.BySHA.
func (s Source) AppendReference(b []byte, r *Run) []byte {
	if s.Tracked {
		b = append(b, trackedMark)
	}
	b = append(b, referenceMark)
	if r.Library != nil {
		b = append(b, r.Library.sha...)
	} else {
		b = append(b, r.Program.SHA...)
	}
	b = append(binary.AppendUvarint(b, uint64(len(s.User))), s.User...)
	if !s.Settings.IsDefault() {
		for _, n := range s.Settings {
			b = binary.AppendVarint(b, n)
		}
	}
	return b
}

// decodeReference is the inverse of Source.AppendReference. It ignores the additional settings of a later release.
func decodeReference(b []byte) (s Source, ok bool) {
	if len(b) <= 1+shaDigits || b[0] != referenceMark {
		return s, false
	}
	s.SHA, b = b[1:1+shaDigits], b[1+shaDigits:]
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) {
		return s, false
	}
	s.User, b = string(b[n:n+int(length)]), b[n+int(length):]
	if len(b) == 0 {
		return s, true
	}
	s.Settings = new(types.DefaultSettings)
	for i := 0; i < len(s.Settings) && len(b) > 0; i, b = i+1, b[n:] {
		if s.Settings[i], n = binary.Varint(b); n <= 0 {
			return s, false
		}
	}
	return s, true
}

// DecodeSource is the inverse of Source.Encode and Source.AppendReference. The code or SHA1 points into b.
func DecodeSource(b []byte) Source {
	b, tracked := bytes.CutPrefix(b, []byte{trackedMark})
	s := decodeUnmarked(b)
	s.Tracked = tracked
	return s
}

func decodeUnmarked(b []byte) (s Source) {
	if reference, ok := decodeReference(b); ok {
		return reference
	}
	if len(b) > 0 && b[0] == 0 {
		var user []byte
		user, b, _ = bytes.Cut(b[1:], []byte{0})
		s.User = string(user)
	}
	s.Code, s.Settings = cutSettings(b)
	return s
}

// cutSettings removes the line of settings from the end of code, if there is one. It ignores the additional settings of
// a later release.
func cutSettings(code []byte) ([]byte, *types.Settings) {
	head := bytes.TrimRight(code, " 0123456789")
	rest, found := bytes.CutSuffix(head, []byte(settingsComment))
	if !found {
		return code, nil
	}
	settings, numbers := types.DefaultSettings, bytes.Fields(code[len(head):])
	for i := range min(len(numbers), len(settings)) {
		n, err := strconv.ParseUint(string(numbers[i]), 10, 64)
		if err != nil {
			return code, nil
		}
		settings[i] = int64(n)
	}
	return rest, &settings
}
