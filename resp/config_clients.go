package resp

import (
	"strconv"
	"strings"

	"shoal/internal/types"
)

// setIdleTimeout changes timeout, also for the clients that are idle now. Their time begins again.
func (s *Server) setIdleTimeout(seconds int64) {
	if old := s.opts.Settings.IdleTimeout.Swap(seconds); old == seconds {
		return
	}
	for _, c := range s.clients.open() {
		c.socket.wake()
	}
}

// setClientMemory parses maxmemory-clients, which is a size or a percentage of maxmemory.
func setClientMemory(s *Settings, value string) (func(), string) {
	if bytes, ok := ParseBytes(value); ok {
		return func() {
			s.clientPercent.Store(0)
			s.ClientMemory.Store(bytes)
		}, ""
	}
	digits, isPercent := strings.CutSuffix(value, "%")
	percent, ok := types.ParseInt([]byte(digits))
	switch {
	case !isPercent || !ok || percent < 0:
		return nil, "argument must be a memory or percent value"
	case percent > 100:
		return nil, "percentage argument must be less or equal to 100"
	}
	return func() {
		s.clientPercent.Store(percent)
		s.ClientMemory.Store(s.MaxMemory.Load() / 100 * percent)
	}, ""
}

func (s *Settings) clientMemoryText() string {
	if percent := s.clientPercent.Load(); percent > 0 {
		return strconv.FormatInt(percent, 10) + "%"
	}
	return strconv.FormatInt(s.ClientMemory.Load(), 10)
}

// setMaxMemory changes maxmemory, and maxmemory-clients with it if that is a percentage.
func (s *Settings) setMaxMemory(bytes int64) {
	s.MaxMemory.Store(bytes)
	if percent := s.clientPercent.Load(); percent > 0 {
		s.ClientMemory.Store(bytes / 100 * percent)
	}
}
