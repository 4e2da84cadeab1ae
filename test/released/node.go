package released

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// variable matches the parts of a name that depend on the run: a node's name, a command or an error prefix.
var variable = regexp.MustCompile(`^(cmdstat_|errorstat_|latency_percentiles_usec_).*|(^|_)n[123]$`)

func generic(name string) string { return variable.ReplaceAllString(name, "$1$2*") }

func (n names) settings(ctx context.Context, m *member) error {
	all, err := m.client.ConfigGet(ctx, "*").Result()
	for name := range all {
		n.add("setting", name)
	}
	return err
}

func (n names) commands(ctx context.Context, m *member) error {
	all, err := m.client.Do(ctx, "COMMAND").Slice()
	n.commandEntries(all)
	return err
}

func (n names) commandEntries(entries []any) {
	const subcommands = 9 // the index in an entry of COMMAND
	for _, entry := range entries {
		fields, _ := entry.([]any)
		if len(fields) > subcommands {
			n.add("command", fmt.Sprint(fields[0]))
			inner, _ := fields[subcommands].([]any)
			n.commandEntries(inner)
		}
	}
}

// info records each field with its section, and each part of a field such as db0:keys=1,expires=0.
func (n names) info(ctx context.Context, m *member) error {
	text, err := m.client.Info(ctx, "everything").Result()
	section := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if title, ok := strings.CutPrefix(line, "# "); ok {
			section = strings.ToLower(title)
			n.add("info", section)
		} else if name, value, ok := strings.Cut(line, ":"); ok {
			n.add("info", section, generic(name))
			for part := range strings.SplitSeq(value, ",") {
				if key, _, ok := strings.Cut(part, "="); ok && name != "config_file" {
					n.add("info", section, generic(name), key)
				}
			}
		}
	}
	return err
}

var labelName = regexp.MustCompile(`(\w+)="`)

// metrics records each metric with its type and labels. Those of the Go runtime and the process belong to the
// Prometheus library and vary with the platform, so one stands for each group.
func (n names) metrics(ctx context.Context, m *member) error {
	_, text, err := m.get(ctx, "/metrics")
	family, kind := "", ""
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 4 && words[1] == "TYPE" {
			family, kind = words[2], words[3]
		}
		ours := strings.HasPrefix(family, "shoal_") || family == "go_goroutines" || family == "process_open_fds"
		if !ours || strings.HasPrefix(line, "#") {
			continue
		}
		var labels []string
		for _, l := range labelName.FindAllStringSubmatch(line, -1) {
			labels = append(labels, l[1])
		}
		slices.Sort(labels)
		n.add("metric", family, kind, strings.Join(labels, ","))
	}
	return err
}

func (n names) status(ctx context.Context, m *member) error {
	_, text, err := m.get(ctx, "/status.json")
	if err != nil {
		return err
	}
	var document any
	if err := json.Unmarshal(text, &document); err != nil {
		return fmt.Errorf("/status.json: %w", err)
	}
	n.jsonKeys("", document)
	return nil
}

// jsonKeys records the path and the type of every value.
func (n names) jsonKeys(path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, inner := range v {
			n.jsonKeys(path+"/"+generic(key), inner)
		}
	case []any:
		n.add("status", path, "array")
		for _, inner := range v {
			n.jsonKeys(path+"[]", inner)
		}
	case float64:
		n.add("status", path, "number")
	case string, bool:
		n.add("status", path, fmt.Sprintf("%T", v))
	}
}

// knownRoutes are tried, because a server does not list its routes. A new route must be added here.
var knownRoutes = []string{
	"/metrics", "/healthz", "/readyz", "/servingz", "/status.json", "/debug/pprof/", "/debug/pprof/heap",
	"/debug/pprof/goroutine", "/debug/pprof/profile?seconds=1", "/debug/pprof/trace?seconds=0.01",
}

func (n names) routes(ctx context.Context, m *member) error {
	for _, route := range knownRoutes {
		status, _, err := m.get(ctx, route)
		if err != nil {
			return err
		}
		if status == http.StatusOK || status == http.StatusServiceUnavailable {
			path, _, _ := strings.Cut(route, "?")
			n.add("route", path)
		}
	}
	return nil
}

func (m *member) get(ctx context.Context, path string) (status int, body []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.HTTP+path, nil)
	if err != nil {
		return 0, nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = response.Body.Close() }() // it has been read
	body, err = io.ReadAll(response.Body)
	return response.StatusCode, body, err
}
