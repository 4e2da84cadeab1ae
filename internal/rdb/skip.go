package rdb

// skipModule skips what a module has stored, and returns the name of its type.
func (r *reader) skipModule() []byte {
	const versionBits = 10
	name := moduleName(r.unsigned()>>versionBits, 9)
	r.skipModuleFields()
	return name
}

// skipKeyMetadata skips what modules have attached to the next key, and returns the name of the last class.
func (r *reader) skipKeyMetadata() (name []byte) {
	const versionAndFlagBits = 8
	for n := r.count(); n > 0 && !r.bad; n-- {
		name = moduleName(uint64(r.number(4))>>versionAndFlagBits, 4)
		r.skipModuleFields()
	}
	return name
}

// moduleName decodes a name whose letters take six bits each.
func moduleName(bits uint64, letters int) []byte {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	name := make([]byte, letters)
	for i := range name {
		name[i] = alphabet[bits>>(6*(letters-1-i))&63]
	}
	return name
}

// skipModuleFields skips a module's fields, each of which begins with its type.
func (r *reader) skipModuleFields() {
	const end, signed, unsigned, float, double, text = 0, 1, 2, 3, 4, 5
	for !r.bad {
		switch r.unsigned() {
		case end:
			return
		case signed, unsigned:
			r.unsigned()
		case float:
			r.take(4)
		case double:
			r.take(8)
		case text:
			r.text()
		default:
			r.fail("a module's data is malformed")
		}
	}
}

// skipArray skips an array of Redis 8.8: a count, an optional insert position, then each element's index and type.
func (r *reader) skipArray() {
	const text, integer, double, shortText = 0, 1, 2, 3
	n := r.count()
	if r.unsigned() != 0 {
		r.unsigned()
	}
	for ; n > 0 && !r.bad; n-- {
		r.unsigned()
		switch r.unsigned() {
		case text, shortText:
			r.text()
		case integer, double:
			r.take(8)
		default:
			r.fail("an array element has an unknown type")
		}
	}
}
