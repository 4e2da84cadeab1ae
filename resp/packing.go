package resp

import (
	"strconv"
	"sync/atomic"

	"shoal/internal/types"
)

// packing is the settings that say up to which size Redis keeps a collection in one piece. They change nothing here but
// what OBJECT ENCODING tells the clients of this node: so it goes with the question.
type packing [len(packed)]atomic.Int64

// packed lists the settings in the order of the arguments of OBJECT ENCODING.
var packed = [...]struct {
	name, older string
	usual       int64
}{
	{"hash-max-listpack-entries", "hash-max-ziplist-entries", 512},
	{"hash-max-listpack-value", "hash-max-ziplist-value", 64},
	{"set-max-intset-entries", "", 512},
	{"zset-max-listpack-entries", "zset-max-ziplist-entries", 128},
	{"zset-max-listpack-value", "zset-max-ziplist-value", 64},
}

var encodingCode, xaddCode, xtrimCode = types.Named("object|encoding"), types.Named("xadd"), types.Named("xtrim")

func (p *packing) reset() {
	for i := range p {
		p[i].Store(packed[i].usual)
	}
}

// args is what OBJECT ENCODING is told, nothing as long as all is as usual.
func (p *packing) args() [][]byte {
	list, usual := make([][]byte, len(p)), true
	for i := range p {
		n := p[i].Load()
		usual = usual && n == packed[i].usual
		list[i] = strconv.AppendInt(nil, n, 10)
	}
	if usual {
		return nil
	}
	return list
}

func (p *packing) parameters() (list parameterList) {
	for i := range p {
		for _, name := range []string{packed[i].name, packed[i].older} {
			if name != "" {
				list = append(list, parameter{name, strconv.FormatInt(p[i].Load(), 10), setBytes(0, 1<<40, p[i].Store)})
			}
		}
	}
	return list
}
