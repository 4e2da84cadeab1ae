package script

// The bytes that objects take on a 64-bit machine.
const (
	sizeSlice    = 24
	sizeHeader   = 160 // a Program or a Library, with its SHA1
	sizeFunction = 48  // a Function
)

// allocated estimates what an allocation of n bytes takes once the allocator has rounded it up.
func allocated(n int) int { return n + n/8 + 8 }

// Size is the memory that the program takes with its text, in bytes.
func (p *Program) Size() int { return p.size }

// Size is the memory that the library takes with its text, in bytes. It excludes the library's variables, which belong
// to the machines that run it.
func (l *Library) Size() int { return l.size }
