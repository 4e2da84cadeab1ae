package resp

import (
	"shoal/internal/acl"
	"shoal/internal/wire"
	"shoal/resp/proto"
)

// A key can be larger than the limits on a request, and VRESTORE takes it as one argument. So that every backup can be
// restored, such requests have a budget of their own, which holds one of the largest size.
const (
	// maxSavedRow leaves half of a frame's overhead to the lengths and TTLs in the row. It is in bytes.
	maxSavedRow = (wire.MaxRow + wire.MaxFrame) / 2
	// rowBudget is in bytes, and has room for the rest of the command.
	rowBudget = maxSavedRow + 1<<20
)

// oversizedRow returns the size of the incomplete command if it is a permitted VRESTORE that exceeds the query buffer
// limit or would take most of maxmemory-clients, and otherwise 0.
func (s *socket) oversizedRow(queryLimit int) int {
	request, ok := s.parser.AwaitedRow()
	if !ok {
		return 0
	}
	shared := s.config.settings.ClientMemory.Load()
	if request.Bytes <= queryLimit && (shared == 0 || int64(request.Bytes) <= shared/2) {
		return 0
	}
	if !s.mayRestore(request) {
		return 0
	}
	return request.Bytes
}

// reserveRow waits until the budget of rows has room for a request, and reports whether it has.
func (s *socket) reserveRow(bytes int) (ok bool) {
	if s.memory.row >= bytes {
		return true
	}
	s.memory.releaseRow()
	s.task.Outside(func() { ok = s.memory.budgets.rows.await(int64(bytes), s.config.readTimeout, s.config.stop) })
	if ok {
		s.memory.row = bytes
	}
	return ok
}

// mayRestore reports whether a client's user may run a VRESTORE. It adds nothing to ACL LOG.
func (s *Server) mayRestore(c *Conn, request proto.RowRequest) bool {
	cmd := c.lookups.lookup(s.opts.Commands, request.Name)
	if cmd == nil || !c.Authenticated() {
		return false
	}
	u := s.access.restrictedUser(c)
	if u == nil {
		return true
	}
	call := s.access.callOf(cmd, [][]byte{request.Name, request.Key, nil})
	why, _ := u.Check(&call)
	return why == acl.Allowed
}
