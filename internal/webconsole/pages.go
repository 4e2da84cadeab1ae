package webconsole

import (
	"embed"
	"io/fs"
	"net/http"
	"path"
	"strings"
)

//go:embed static
var static embed.FS

// pages serves the embedded files. Browsers must not reuse them, because an upgrade changes them under the same names.
func pages() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := path.Join("static", r.URL.Path)
		if r.URL.Path == "/" {
			name = "static/index.html"
		}
		if info, err := fs.Stat(static, name); err != nil || info.IsDir() {
			http.NotFound(w, r)
			return
		}
		if strings.HasSuffix(name, ".js") { // the system's table of types may be wrong, and modules need this one
			w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
		}
		http.ServeFileFS(w, r, static, name)
	})
}

// contentPolicy lets the pages load only the console's own files, and forbids other sites to frame them.
const contentPolicy = "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'"
