package webconsole

import (
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"sync"
	"time"

	"shoal/resp"
)

const (
	sessionLifetime = 12 * time.Hour
	maxSessions     = 256
)

// sessionID is the hash of a token, so that the time of a look-up reveals nothing about tokens.
type sessionID [sha256.Size]byte

type session struct {
	id      sessionID
	who     resp.Credentials
	expires time.Time
}

// sessions holds the users who are logged in. It is safe for concurrent use.
type sessions struct {
	now func() time.Time

	mu   sync.Mutex
	open map[sessionID]session
}

func newSessions(now func() time.Time) *sessions {
	return &sessions{now: now, open: map[sessionID]session{}}
}

// begin starts a session and returns its token.
func (s *sessions) begin(who resp.Credentials) (string, session) {
	token, now := rand.Text(), s.now()
	x := session{sha256.Sum256([]byte(token)), who, now.Add(sessionLifetime)}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.open, func(_ sessionID, old session) bool { return !now.Before(old.expires) })
	if len(s.open) >= maxSessions {
		delete(s.open, s.victim())
	}
	s.open[x.id] = x
	return token, x
}

// victim returns the oldest session of the user who has the most, so that one user cannot log out the others. The lock
// is held.
func (s *sessions) victim() sessionID {
	count := map[string]int{}
	for _, x := range s.open {
		count[x.who.User]++
	}
	var oldest session
	most := 0
	for _, x := range s.open {
		if n := count[x.who.User]; n > most || n == most && x.expires.Before(oldest.expires) {
			oldest, most = x, n
		}
	}
	return oldest.id
}

// find returns the session of a token, unless it has ended.
func (s *sessions) find(token string) (session, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, ok := s.open[sha256.Sum256([]byte(token))]
	return x, ok && s.now().Before(x.expires)
}

func (s *sessions) end(x session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, x.id)
}
