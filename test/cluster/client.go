package cluster

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

var Background = context.Background()

func init() { redis.SetLogger(silence{}) } // tests check errors themselves; refused dials are expected

type silence struct{}

func (silence) Printf(context.Context, string, ...any) {}

// Dialer connects from a host of the network.
func (w *World) Dialer(from string) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return w.Net.Host(from).Dial(ctx, addr) }
}

// Client talks with this machine's node only, and retries nothing.
func (m *Machine) Client(changes ...func(*redis.Options)) *redis.Client {
	o := &redis.Options{
		Addr: ClientAddr(m.Name), Dialer: m.W.Dialer(Inside), MaxRetries: -1,
		DialTimeout: 2 * time.Second, ReadTimeout: 10 * time.Second, DialerRetries: 1,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
	for _, f := range changes {
		f(o)
	}
	c := redis.NewClient(o)
	m.W.AtEnd(func() { _ = c.Close() })
	return c
}

// AtEnd closes a test's client when the test ends. The test's goroutines may call it too.
func (w *World) AtEnd(f func()) {
	w.opening.Lock()
	defer w.opening.Unlock()
	w.Calls = append(w.Calls, f)
}

// ClusterClient knows the given machines at first and learns the rest.
func (w *World) ClusterClient(seeds ...*Machine) *redis.ClusterClient {
	o := &redis.ClusterOptions{
		Dialer: w.Dialer(Inside), DialTimeout: 2 * time.Second, ReadTimeout: 3 * time.Second, DialerRetries: 1,
		ClusterStateReloadInterval: time.Second, // it notices a dead node no sooner; the default is a minute
		MaintNotificationsConfig:   &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
	for _, m := range seeds {
		o.Addrs = append(o.Addrs, ClientAddr(m.Name))
	}
	c := redis.NewClusterClient(o)
	w.AtEnd(func() { _ = c.Close() })
	// Its first command asks for COMMAND and holds a mutex meanwhile. Another goroutine that waited for that mutex
	// would stop virtual time, and with it the answer.
	Do(w.T, c, "GET", "first")
	return c
}

func Clients(machines ...*Machine) []*redis.Client {
	out := make([]*redis.Client, len(machines))
	for i, m := range machines {
		out[i] = m.Client()
	}
	return out
}

// Do runs a command that must succeed.
func Do(t *testing.T, c redis.Cmdable, args ...any) any {
	t.Helper()
	v, err := c.(commander).Do(Background, args...).Result()
	if err != nil && err != redis.Nil {
		t.Fatalf("%v: %v", args, err)
	}
	return v
}

// Want runs a command and checks its reply.
func Want(t *testing.T, c redis.Cmdable, answer any, args ...any) {
	t.Helper()
	if got := Do(t, c, args...); fmt.Sprint(got) != fmt.Sprint(answer) {
		t.Fatalf("%v answers %v, want %v", args, got, answer)
	}
}

// commander is a client, or one of its connections.
type commander interface {
	Do(context.Context, ...any) *redis.Cmd
}

// WantError runs a command that must fail with an error that has the given prefix.
func WantError(t *testing.T, c commander, prefix string, args ...any) {
	t.Helper()
	v, err := c.Do(Background, args...).Result()
	if err == nil || !strings.HasPrefix(err.Error(), prefix) {
		t.Fatalf("%v answers %v and error %v, want %s", args, v, err, prefix)
	}
}

// Versions is VGET: the context and the values.
func Versions(t *testing.T, c *redis.Client, key string) (context string, values []string) {
	t.Helper()
	answer := Do(t, c, "VGET", key).([]any)
	for _, v := range answer[1].([]any) {
		values = append(values, v.([]any)[0].(string))
	}
	return answer[0].(string), values
}

// InfoField is the value of a line of INFO.
func InfoField(t *testing.T, c *redis.Client, section, name string) string {
	t.Helper()
	for line := range strings.Lines(Do(t, c, "INFO", section).(string)) {
		if v, ok := strings.CutPrefix(strings.TrimSpace(line), name+":"); ok {
			return v
		}
	}
	t.Fatalf("INFO %s has no %s", section, name)
	return ""
}

func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil && err != redis.Nil {
		t.Error(err)
	}
}

func Database(n int) func(*redis.Options) { return func(o *redis.Options) { o.DB = n } }

func AsImporter(o *redis.Options) {
	o.OnConnect = func(ctx context.Context, c *redis.Conn) error {
		return c.Do(ctx, "CLIENT", "IMPORT-SOURCE", "ON").Err()
	}
}

func ManyConnections(o *redis.Options) { o.PoolSize = 50 }

func WantPrefix(t *testing.T, got, prefix string) {
	t.Helper()
	if !strings.HasPrefix(got, prefix) {
		t.Errorf("got %q, want %q", got, prefix)
	}
}

// WantText checks that the reply of a command contains a text.
func WantText(t *testing.T, c *redis.Client, text string, args ...any) {
	t.Helper()
	if got := fmt.Sprint(Do(t, c, args...)); !strings.Contains(got, text) {
		t.Errorf("%v does not say %q:\n%s", args, text, got)
	}
}

// Patient lets a client outwait an operator's command.
func Patient(o *redis.Options) { o.ReadTimeout = time.Minute }

func NoRetries(o *redis.Options) { o.MaxRetries, o.ReadTimeout = -1, time.Minute }

// As is a client that connects as a user.
func As(m *Machine, name, password string) *redis.Client {
	return m.Client(func(o *redis.Options) { o.Username, o.Password, o.MaxRetries = name, password, -1 })
}

func OneConnection(o *redis.Options) { o.PoolSize = 1 }
