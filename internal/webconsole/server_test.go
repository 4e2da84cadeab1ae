package webconsole

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/ring/gossip"
)

// site is a console in front of a cluster of one node.
type site struct {
	t      *testing.T
	node   *node.Node
	url    string
	client *http.Client
	ahead  atomic.Int64 // of the console's clock, ns
}

func (s *site) Find(string) (Node, error) { return Node{"n1", s.node.Entrance()}, nil }

// setup is how a site differs from the default.
type setup struct {
	password string
	renames  [][2]string
	https    bool
	distant  bool // its clients seem to be on another machine
}

// distantListener reports an address for its clients that is not a loopback address.
type distantListener struct{ net.Listener }

type distantConn struct{ net.Conn }

func (l distantListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return distantConn{c}, err
}

func (distantConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 7), Port: 5000} }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(t *testing.T, with setup) *site {
	const anyPort = "127.0.0.1:0"
	log := slog.New(slog.DiscardHandler)
	s := &site{t: t, client: &http.Client{Transport: &http.Transport{}}}
	s.node = must(node.Start(node.Options{
		Name: "n1", Listen: "127.0.0.1:1", Dir: "data", Log: log, Password: with.password, Renames: with.renames,
	}, node.World{
		FS: vfs.NewMem(), Now: time.Now, Random: rand.Uint64,
		Listen:       func(string) (net.Listener, error) { return net.Listen("tcp", anyPort) },
		ListenPacket: func(string) (gossip.PacketConn, error) { return net.ListenPacket("udp", anyPort) },
		Dial:         func(context.Context, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
	}))
	t.Cleanup(func() { _ = s.node.Close(context.Background()) })
	<-s.node.Ready()
	o := Options{
		Nodes: s, Playground: idlePlayground{}, Hosts: []string{"Shoal.Example:8379", ""}, Log: log,
		Now: func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) },
	}
	if with.https {
		files := must(secure.Issue(t.TempDir(), "certified.example", "127.0.0.1"))
		o.Certificates = must(secure.Open(files, secure.Clients{Auth: tls.NoClientCert}, log))
		s.client.Transport = &http.Transport{TLSClientConfig: must(secure.Client(secure.Files{CA: files.CA}))}
	}
	ln := must(net.Listen("tcp", anyPort))
	if with.distant {
		ln = distantListener{ln}
	}
	server := Serve(ln, o)
	t.Cleanup(server.Close)
	s.url = server.URL()
	return s
}

type idlePlayground struct{ Playground }

func (idlePlayground) State() PlaygroundState { return PlaygroundState{} }
func (idlePlayground) HealAll() error         { return nil }

// post returns a response as its status and body. headers alternate between names and values.
func (s *site) post(route, token, body string, headers ...string) string {
	r := must(http.NewRequest("POST", s.url+"api/"+route, strings.NewReader(body)))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+token)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	response := must(s.client.Do(r))
	defer response.Body.Close()
	if len(response.Cookies()) > 0 {
		s.t.Errorf("%s sets a cookie", route)
	}
	return fmt.Sprintf("%d %s", response.StatusCode, must(io.ReadAll(response.Body)))
}

func credentials(user, password string) string {
	return string(must(json.Marshal(loginRequest{user, password})))
}

func (s *site) logIn(user, password string) (token string) {
	s.t.Helper()
	got := s.post("login", "", credentials(user, password))
	var reply sessionReply
	if json.Unmarshal([]byte(strings.TrimPrefix(got, "200 ")), &reply) != nil || reply.Token == "" {
		s.t.Fatalf("login of %q: %s", user, got)
	}
	return reply.Token
}

// run posts a command whose arguments are separated by spaces.
func (s *site) run(token, command string) string {
	return s.post("command", token, fmt.Sprintf(`{"args":%s}`, must(json.Marshal(strings.Fields(command)))))
}

// want checks that a response begins with a text, and contains some others.
func (s *site) want(got, prefix string, parts ...string) {
	s.t.Helper()
	ok := strings.HasPrefix(got, prefix)
	for _, part := range parts {
		ok = ok && strings.Contains(got, part)
	}
	if !ok {
		s.t.Errorf("got %.400s, want %s %q", got, prefix, parts)
	}
}

const okReply = `200 {"reply":"OK"}`

func TestLoginIsAuth(t *testing.T) {
	s := newSite(t, setup{password: "secret"})
	s.want(s.run("", "PING"), "401")
	s.want(s.post("login", "", "{}"), "401")
	token := s.logIn("", "secret")
	s.want(s.run(token, "ACL LOG"), `200 {"reply":[]}`)
	s.want(s.post("login", "", credentials("eve", "guess")), "401", "wrong")
	s.want(s.run(token, "ACL LOG"), "200", `"reason","auth"`, `"username","eve"`, "addr=127.0.0.1:")
	s.want(s.run(token+"x", "PING"), "401")
	s.want(s.post("session", token, "{}"), `200 {"user":"default","node":"n1"`)
	s.want(s.post("logout", token, "{}"), "200")
	s.want(s.run(token, "PING"), "401")
}

func TestSessionsEnd(t *testing.T) {
	s := newSite(t, setup{})
	admin := s.logIn("", "")
	for _, change := range []string{"DELUSER ann", "SETUSER ann off", "SETUSER ann resetpass >new"} {
		s.want(s.run(admin, "ACL SETUSER ann reset on >pw +ping"), okReply)
		token := s.logIn("ann", "pw")
		s.want(s.run(token, "PING"), `200 {"reply":"PONG"}`)
		s.want(s.run(admin, "ACL "+change), "200")
		s.want(s.run(token, "PING"), "401")
		s.want(s.run(admin, "ACL SETUSER ann on >pw +ping"), okReply)
		s.want(s.run(token, "PING"), "401")
	}

	first := s.logIn("ann", "pw")
	for range maxSessions {
		s.logIn("ann", "pw")
	}
	s.want(s.run(first, "PING"), "401")
	s.want(s.run(admin, "CONFIG SET requirepass pw"), okReply)
	s.want(s.run(admin, "PING"), "401")

	token := s.logIn("", "pw")
	s.ahead.Store(int64(sessionLifetime - time.Minute))
	s.want(s.run(token, "PING"), "200")
	s.ahead.Store(int64(sessionLifetime))
	s.want(s.run(token, "PING"), "401")
}

func TestReadOnlyUser(t *testing.T) {
	s := newSite(t, setup{})
	admin := s.logIn("", "")
	s.want(s.run(admin, "ACL SETUSER viewer on >pw ~cart:* +@read +ring|overview"), okReply)
	s.want(s.run(admin, "SET cart:1 milk"), okReply)
	viewer := s.logIn("viewer", "pw")
	s.want(s.run(viewer, "GET cart:1"), `200 {"reply":"milk"}`)
	s.want(s.run(viewer, "RING OVERVIEW"), `200 {"reply":"{`)
	s.want(s.run(viewer, "TOPKEYS LARGEST"), `200 {"reply":[`, "cart:1")
	for _, command := range []string{"SET cart:1 eggs", "GET other", "CONFLICTS KEEP cart:1 x y", "RING COMMIT"} {
		s.want(s.run(viewer, command), `200 {"reply":{"error":"NOPERM`)
	}
	s.want(s.post("command", viewer, `{"args":["GET","cart:1"],"db":1}`), "403", "select")
	s.want(s.post("allowed", viewer, `{"args":["RING","COMMIT"]}`), `200 {"allowed":false`, "ring|commit")
	s.want(s.post("allowed", admin, `{"args":["RING","COMMIT"]}`), `200 {"allowed":true}`)
	s.want(s.post("playground", viewer, `{"action":"state"}`), "200")
	s.want(s.post("playground", viewer, `{"action":"heal-all"}`), "403")
	s.want(s.post("playground", admin, `{"action":"heal-all"}`), "200")
}

func TestForeignHostsAndOriginsAreRefused(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	for _, header := range [][]string{
		{"Host", "evil.example"}, {"Host", "localhost.evil.example:8379"}, {"Host", "192.0.2.1"},
		{"Origin", "http://evil.example"}, {"Origin", "null"}, {"Sec-Fetch-Site", "same-site"},
	} {
		s.want(s.post("login", "", "{}", header...), "403")
		s.want(s.post("command", token, `{"args":["SET","a","1"]}`, header...), "403")
	}
	s.want(s.run(token, "EXISTS a"), `200 {"reply":0}`)
	for _, header := range [][]string{
		{"Host", "localhost:9000"}, {"Host", "[::1]:9000"}, {"Origin", strings.TrimSuffix(s.url, "/")},
	} {
		s.want(s.post("login", "", "{}", header...), "200")
	}

	// Behind a proxy, a user needs a password.
	s.want(s.run(token, "ACL SETUSER ann on >pw"), okReply)
	for _, header := range [][]string{{"Host", "shoal.example"}, {"X-Forwarded-For", "192.0.2.7"}} {
		s.want(s.post("login", "", "{}", header...), "401", "without a password")
		s.want(s.post("login", "", credentials("ann", "pw"), header...), "200")
	}

	for path, status := range map[string]int{"robots.txt": 200, "missing": 404, "api/command": 404} {
		page := must(s.client.Get(s.url + path))
		page.Body.Close()
		s.want(fmt.Sprint(page.StatusCode, " ", page.Header.Get("Content-Security-Policy")),
			fmt.Sprint(status, " default-src 'self';"))
	}
}

func TestOtherMachinesNeedHTTPSAndAPassword(t *testing.T) {
	s := newSite(t, setup{distant: true, password: "secret"})
	s.want(s.post("login", "", credentials("", "secret")), "403", "HTTPS")

	s = newSite(t, setup{distant: true, https: true})
	s.want(s.post("login", "", "{}"), "401", "without a password")
	s.want(s.post("login", "", credentials("default", "anything")), "401", "without a password")

	s = newSite(t, setup{distant: true, https: true, password: "secret"})
	s.want(s.post("command", s.logIn("", "secret"), `{"args":["CLIENT","INFO"]}`, "Host", "certified.example"),
		"200", "addr=192.0.2.7:5000", "name=console")
}

func TestArgumentsAndRepliesAreBinarySafeAndBounded(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	post := func(body string) string { return s.post("command", token, body) }
	s.want(post(`{"args":["MSET",{"base64":"/w0K"},{"base64":"AP8="},"é",""],"db":2}`), okReply)
	s.want(post(`{"args":["MGET",{"base64":"/w0K"},"é","none"],"db":2}`), `200 {"reply":[{"base64":"AP8="},"",null]}`)
	s.want(s.run(token, "DBSIZE"), `200 {"reply":0}`)
	s.want(s.run(token, "INCRBY n 9007199254740993"), `200 {"reply":{"integer":"9007199254740993"}}`)
	s.want(s.run(token, "NONSENSE"), `200 {"reply":{"error":"ERR unknown command`)

	s.want(s.run(token, fmt.Sprint("SETRANGE big ", maxReplyBytes, " x")), "200")
	s.want(s.run(token, "GET big"), "422", "8 MiB")
	s.want(post(`{"args":["MGET","big","none"],"cut":3}`), `200 {"reply":[{"base64":"AAAA","length":8388609},null]}`)
	s.want(s.run(token, "SET a "+strings.Repeat("x", maxRequestBytes-100)), okReply)
	s.want(s.run(token, "SET a "+strings.Repeat("x", maxRequestBytes)), "413")
	s.want(s.run(token, "MGET"+strings.Repeat(" a", 9)), "422")
	for _, body := range []string{
		`{`, `{}`, `{"args":[1]}`, `{"args":[null]}`, `{"args":["PING"],"db":16}`, `{"args":["PING"],"cut":-1}`,
		`{"args":["PING"],"more":1}`, `{"args":["SET","a",{"base64":"AAAA","length":9}]}`,
	} {
		s.want(post(body), `400 {"error":`)
	}
	s.want(s.post("command", token, `{"args":["PING"]}`, "Content-Type", "text/plain"), "415")
}

func TestCommandsThatCannotRun(t *testing.T) {
	s := newSite(t, setup{password: "pw", renames: [][2]string{{"auth", ""}, {"ring", "circle"}, {"blpop", "b"}}})
	token := s.logIn("", "pw")
	for _, command := range []string{
		"b list 0", "WAIT 1 0", "SUBSCRIBE c", "MONITOR", "MULTI", "WATCH k", "SELECT 1", "HELLO 3", "RESET",
		"CLIENT REPLY OFF", "SYNC", "SHUTDOWN",
	} {
		s.want(s.run(token, command), "400", "redis-cli")
	}
	s.want(s.run(token, "RING OVERVIEW"), "400", "rename-command hides RING")
	s.want(s.run(token, "circle OVERVIEW"), `200 {"reply":"{`)
}
