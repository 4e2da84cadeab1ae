package webconsole

import (
	"context"
	"net/http"
	"strings"
	"time"

	"shoal/resp"
)

// api answers the requests under /api/.
type api struct {
	nodes      Nodes
	playground Playground
	sessions   *sessions
}

// routes are those that need a session.
func (a *api) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/api/session", endpoint(a.describeSession))
	mux.Handle("/api/logout", endpoint(a.logOut))
	mux.Handle("/api/command", endpoint(a.runCommand))
	mux.Handle("/api/pipeline", endpoint(a.runPipeline))
	mux.Handle("/api/transaction", endpoint(a.runTransaction))
	mux.Handle("/api/allowed", endpoint(a.isAllowed))
	mux.Handle("/api/playground", endpoint(a.play))
	return mux
}

// caller is the sender of a request that has a valid session.
type caller struct {
	session
	node Node // that serves the console
}

type callerKey struct{}

func callerOf(r *http.Request) caller { return r.Context().Value(callerKey{}).(caller) }

// requireSession passes on the requests that have a valid token.
func (a *api) requireSession(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := a.identify(r)
		if err != nil {
			fail(w, err)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, c)))
	})
}

func (a *api) identify(r *http.Request) (caller, error) {
	s, ok := a.sessions.find(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if !ok {
		return caller{}, refuse(http.StatusUnauthorized, "there is no session, or it has ended: log in")
	}
	node, err := a.find("")
	if err != nil {
		return caller{}, err
	}
	if err := admit(r, node, s.who); err != nil {
		a.sessions.end(s)
		return caller{}, err
	}
	return caller{s, node}, nil
}

// admit checks that credentials are valid, and that a user who needs no password is on this machine.
func admit(r *http.Request, node Node, who resp.Credentials) error {
	switch open, err := node.Entrance.Verify(who); {
	case err != nil:
		return refuse(http.StatusUnauthorized, err.Error())
	case open && !isLocal(r):
		return refuse(http.StatusUnauthorized,
			"a user without a password can log in only on the node's machine, at localhost: log in as another user")
	}
	return nil
}

func (a *api) find(name string) (Node, error) {
	node, err := a.nodes.Find(name)
	if err != nil {
		return node, refuse(http.StatusServiceUnavailable, err.Error())
	}
	return node, nil
}

type loginRequest struct {
	User     string `json:"user"`
	Password string `json:"password"`
}

type sessionReply struct {
	Token      string `json:"token,omitempty"`
	User       string `json:"user"`
	Node       string `json:"node"`
	Version    string `json:"version"`
	Playground bool   `json:"playground"`
	ExpiresIn  int64  `json:"expires_in"` // seconds
}

func (a *api) logIn(r *http.Request, q loginRequest) (sessionReply, error) {
	node, err := a.find("")
	if err != nil {
		return sessionReply{}, err
	}
	who, err := node.Entrance.LogIn(peerOf(r), q.User, q.Password)
	if err != nil {
		return sessionReply{}, refuse(http.StatusUnauthorized, err.Error())
	}
	if err := admit(r, node, who); err != nil {
		return sessionReply{}, err
	}
	token, s := a.sessions.begin(who)
	return a.describe(caller{s, node}, token), nil
}

func (a *api) describeSession(r *http.Request, _ struct{}) (sessionReply, error) {
	return a.describe(callerOf(r), ""), nil
}

func (a *api) describe(c caller, token string) sessionReply {
	return sessionReply{
		Token: token, User: c.who.User, Node: c.node.Name, Version: resp.ShoalVersion, Playground: a.playground != nil,
		ExpiresIn: int64(c.expires.Sub(a.sessions.now()).Round(time.Second).Seconds()),
	}
}

func (a *api) logOut(r *http.Request, _ struct{}) (struct{}, error) {
	a.sessions.end(callerOf(r).session)
	return struct{}{}, nil
}

type permissionRequest struct {
	commandRequest
	OnlyACL bool `json:"only_acl"` // for a command that the console itself sends, such as MULTI or SELECT
}

type permissionReply struct {
	Allowed bool   `json:"allowed"`
	Reason  string `json:"reason,omitempty"`
	Secret  bool   `json:"secret,omitempty"` // the arguments may hold a password
}

// isAllowed tells a page whether to offer a command, and whether to remember it.
func (a *api) isAllowed(r *http.Request, q permissionRequest) (permissionReply, error) {
	if err := checkRequest(q.DB, q.Cut, q.Args); err != nil {
		return permissionReply{}, err
	}
	c := callerOf(r)
	err := c.node.Entrance.CheckOneShot(q.Args)
	if err == nil || q.OnlyACL {
		err = c.node.Entrance.Permits(c.who, q.Args)
	}
	out := permissionReply{Allowed: err == nil, Secret: c.node.Entrance.MayHoldSecret(q.Args)}
	if err != nil {
		out.Reason = err.Error()
	}
	return out, nil
}
