package catalog

import (
	"encoding/json"

	"shoal/resp"
)

var _ resp.ScriptControl = (*Catalog)(nil)

// KillScripts stops the long-running scripts, or functions, of the other members.
func (c *Catalog) KillScripts(functions bool) (results []resp.KillResult) {
	for _, raw := range c.cfg.Broadcast(Request{KillScripts: !functions, KillFunctions: functions}) {
		if len(raw) == 1 {
			results = append(results, resp.KillResult(raw[0]))
		}
	}
	return results
}

// OldestScripts describes the script that has been running longest on each of the other members.
func (c *Catalog) OldestScripts() (all []resp.ScriptStatus) {
	for _, raw := range c.cfg.Broadcast(Request{OldestScript: true}) {
		var status resp.ScriptStatus
		if json.Unmarshal(raw, &status) == nil {
			all = append(all, status)
		}
	}
	return all
}

// answerOldest is the reply to Request.OldestScript. It is empty if no script is running.
func (c *Catalog) answerOldest() []byte {
	status, ok := c.ScriptCache.Oldest()
	if !ok {
		return nil
	}
	raw, err := json.Marshal(status)
	if err != nil {
		panic(err) // strings, bytes and integers always encode
	}
	return raw
}
