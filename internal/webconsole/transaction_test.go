package webconsole

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func words(command string) string { return string(must(json.Marshal(strings.Fields(command)))) }

// observe runs a read as a page does before an edit, and returns its check.
func (s *site) observe(token, command string) string {
	s.t.Helper()
	got := s.post("command", token, fmt.Sprintf(`{"args":%s,"cut":2,"digest":true}`, words(command)))
	var reply commandReply
	if json.Unmarshal([]byte(strings.TrimPrefix(got, "200 ")), &reply) != nil || reply.Digest == "" {
		s.t.Fatalf("%s: %s", command, got)
	}
	return fmt.Sprintf(`{"args":%s,"digest":%q}`, words(command), reply.Digest)
}

// transact posts a transaction on the key k.
func (s *site) transact(token, check string, commands ...string) string {
	var list []string
	for _, c := range commands {
		list = append(list, words(c))
	}
	body := fmt.Sprintf(`{"key":"k","checks":[%s],"commands":[%s]}`, check, strings.Join(list, ","))
	return s.post("transaction", token, body)
}

func TestATransactionWritesOnlyIfItsReadsAreUnchanged(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	s.run(token, "HSET k f long-1 other 1")
	seen := s.observe(token, "HGET k f")

	s.run(token, "HSET k f long-2") // which differs only beyond the cut
	s.want(s.transact(token, seen, "HSET k f mine"), `200 {"outcome":"changed"}`)
	s.want(s.run(token, "HGET k f"), `200 {"reply":"long-2"}`)

	seen = s.observe(token, "HGET k f")
	s.run(token, "HSET k other 2")
	s.want(s.transact(token, seen, "HSET k f mine", "HGET k f"), `200 {"outcome":"executed","reply":[0,"mine"]}`)
}

// A write would replace the siblings that the page has not shown.
func TestATransactionWritesOnlyAKeyThatIsKnownToHaveNoConflict(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	for _, value := range []string{"bread", "tea"} {
		s.want(s.post("command", token, `{"args":["VSET","k","","`+value+`"]}`), "200")
	}
	s.want(s.transact(token, s.observe(token, "GET k"), "SET k mine"), `200 {"outcome":"conflict"}`)
	s.want(s.run(token, "ACL SETUSER writer on >pw ~* +@all -conflicts"), okReply)
	s.want(s.transact(s.logIn("writer", "pw"), "", "SET k mine"), `200 {"outcome":"refused"`, "NOPERM")
	s.want(s.run(token, "SIBLINGS k"), `200 {"reply":2}`)
}

// The check is a write here, so that the watched key changes during every attempt.
func TestATransactionGivesUpOnAKeyThatKeepsChanging(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	seen := s.observe(token, "SET k theirs")
	s.want(s.transact(token, seen, "SET k mine"), `200 {"outcome":"contended"}`)
	s.want(s.run(token, "GET k"), `200 {"reply":"theirs"}`)
}

func TestARefusedStepEndsATransaction(t *testing.T) {
	s := newSite(t, setup{})
	admin := s.logIn("", "")
	for i, denied := range []string{"watch", "multi", "del", "exec"} {
		user := fmt.Sprint("user", i)
		s.want(s.run(admin, "ACL SETUSER "+user+" on >pw ~* +@all -"+denied), okReply)
		s.want(s.transact(s.logIn(user, "pw"), "", "SET k v", "DEL other"), "200", "NOPERM", denied)
		s.want(s.run(admin, "EXISTS k"), `200 {"reply":0}`)
	}
	s.want(s.transact(admin, "", "SET k v", "EXEC", "SET k w"), "400", "redis-cli")
	s.want(s.transact(admin, `{"args":["BLPOP","k","0"]}`, "SET k v"), "400", "redis-cli")
	for _, body := range []string{
		`{"key":"k"}`, `{"commands":[["PING"]]}`, `{"key":"k","commands":[["PING"],[]]}`,
		`{"key":"k","commands":[["PING"],null]}`, `{"key":"k","checks":[{}],"commands":[["PING"]]}`,
	} {
		s.want(s.post("transaction", admin, body), `400 {"error":`)
	}
}

func TestPipelinesAreBounded(t *testing.T) {
	s := newSite(t, setup{})
	token := s.logIn("", "")
	post := func(commands string) string { return s.post("pipeline", token, `{"commands":[`+commands+`]}`) }
	s.want(post(`["SET","a","1"],["LLEN","a"],["GET","a"]`), `200 {"replies":["OK",{"error":"WRONGTYPE`, `},"1"]}`)
	s.want(post(`["PING"],["SUBSCRIBE","c"]`), "400", "redis-cli")
	s.want(post(strings.Repeat(`["PING"],`, maxCommands)+`["PING"]`), "400", "256 commands")
	s.want(s.run(token, "SET a "+strings.Repeat("x", maxRequestBytes-100)), okReply)
	s.want(post(strings.Repeat(`["GET","a"],`, 8)+`["GET","a"]`), "422", "8 MiB")
}

func TestWhatTheCommandLineLearnsAboutACommand(t *testing.T) {
	s := newSite(t, setup{renames: [][2]string{{"config", "settings"}}})
	token := s.logIn("", "")
	for command, secret := range map[string]bool{
		"AUTH pw": true, "AUHT pw": true, "HELLO 3 AUTH app pw": true, "ACL SETUSER app >pw": true,
		"ACL SETUSR app >pw": true, "settings SET requirepass pw": true, "CONFIG SET requirepass pw": true,
		"RING NODE n1 CONFIG SET requirepass pw": true, "RING CONFIG SET masterauth pw": true,
		"MIGRATE host 1 k 0 1 AUTH pw": true, "GET password": false, "ACL WHOAMI": false,
	} {
		got := s.post("allowed", token, `{"args":`+words(command)+`}`)
		if !strings.HasPrefix(got, "200") || strings.Contains(got, `"secret":true`) != secret {
			t.Errorf("%s: got %s, want secret to be %v", command, got, secret)
		}
	}
	s.want(s.post("command", token, `{"args":["PING"],"statuses":true}`), `200 {"reply":{"status":"PONG"}}`)
	s.want(s.run(token, "XREAD STREAMS s 0"), `200 {"reply":null}`)
	s.want(s.run(token, "XREAD block 0 STREAMS s 0"), "400", "redis-cli")
}
