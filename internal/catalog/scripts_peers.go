package catalog

import (
	"encoding/json"

	"shoal/internal/script"
)

// Script fetches the text of a script from the other members; nil: none has it.
func (c *Catalog) Script(sha string) []byte {
	for _, text := range c.cfg.Broadcast(Request{SHA: sha}) {
		if script.SHA(text) == sha {
			return text
		}
	}
	return nil
}

// LearnScript loads a script on the other members.
func (c *Catalog) LearnScript(text []byte) { c.cfg.Broadcast(Request{Text: text}) }

// ForgetScripts flushes the script caches of the other members.
func (c *Catalog) ForgetScripts() { c.cfg.Broadcast(Request{Forget: true}) }

// KillScripts stops the long-running scripts, or functions, of the other members.
func (c *Catalog) KillScripts(functions bool) (results []KillResult) {
	for _, raw := range c.cfg.Broadcast(Request{KillScripts: !functions, KillFunctions: functions}) {
		if len(raw) == 1 {
			results = append(results, KillResult(raw[0]))
		}
	}
	return results
}

// OldestScripts describes the script that has been running longest on each of the other members.
func (c *Catalog) OldestScripts() (all []ScriptStatus) {
	for _, raw := range c.cfg.Broadcast(Request{OldestScript: true}) {
		var status ScriptStatus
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
