package script

import (
	"bytes"
	"slices"
	"strconv"

	"shoal/internal/types"
)

// Source is the first argument of a script operation: the code of a script or library, and what the node that executes
// it must know about the caller.
type Source struct {
	Code     []byte
	User     string          // ACL user whose rules apply to the script's commands; "" if there are no restrictions
	Settings *types.Settings // of the node that the client is connected to; nil for the defaults
}

// settingsComment begins a last line of the code that lists the settings. It is a Lua comment, so a release that does
// not know it runs the script with the default settings.
const settingsComment = "\n--shoal-settings"

// Encode returns the source as an argument. It does not copy the code if there is no user and no changed setting.
func (s Source) Encode() []byte {
	b := slices.Clip(s.Code)
	if s.User != "" { // no program begins with a zero byte, and no user name contains one
		b = append([]byte("\x00"+s.User+"\x00"), b...)
	}
	if !s.Settings.IsDefault() {
		b = append(b, settingsComment...)
		for _, n := range s.Settings {
			b = strconv.AppendInt(append(b, ' '), n, 10)
		}
	}
	return b
}

// DecodeSource is the inverse of Source.Encode. The code points into b.
func DecodeSource(b []byte) (s Source) {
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
		n, ok := types.ParseInt(numbers[i])
		if !ok {
			return code, nil
		}
		settings[i] = n
	}
	return rest, &settings
}
