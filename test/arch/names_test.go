package arch

import (
	"fmt"
	"go/ast"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documents are the pages for developers, which refer to code by name.
var documents = []string{"CONTRIBUTING.md", "docs/internals/*.md"}

var (
	codeSpan = regexp.MustCompile("`([^`\n]+)`")
	goName   = regexp.MustCompile(`^([a-z]+)((?:\.\w+)+)$`)
	filePath = regexp.MustCompile(`^[\w./-]+$`)
)

// TestDocumentsNameWhatExists: a name like coord.Machine.Exec and a path like coord/step.go must exist.
func TestDocumentsNameWhatExists(t *testing.T) {
	h, err := load(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	declared, names := h.declared(), 0
	for _, pattern := range documents {
		files, err := filepath.Glob(filepath.Join("../..", pattern))
		if err != nil || len(files) == 0 {
			t.Errorf("%s: there is none, %v", pattern, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range codeSpan.FindAllSubmatch(text, -1) {
				names++
				if why := h.misnamed(string(m[1]), declared); why != "" {
					t.Errorf("%s: `%s`: %s", file, m[1], why)
				}
			}
		}
	}
	if names < 100 {
		t.Errorf("only %d names found: the test looked at nothing", names)
	}
}

// misnamed explains why a name does not exist. It returns "" if the name exists or does not refer to code.
func (h *house) misnamed(name string, declared map[string]bool) string {
	if m := goName.FindStringSubmatch(name); m != nil && declared[m[1]] {
		if !declared[name] {
			return "nothing of this name is declared"
		}
		return ""
	}
	first, _, found := strings.Cut(name, "/")
	inside := slices.ContainsFunc(h.packages, func(p *pkg) bool {
		return p.dir == first || strings.HasPrefix(p.dir, first+"/")
	})
	if found && inside && filePath.MatchString(name) {
		if _, err := os.Stat(filepath.Join("../..", name)); err != nil {
			return "there is no such file"
		}
	}
	return ""
}

// declared is every package by its name, and all that packages declare: "coord", "coord.Machine",
// "coord.Machine.Exec". A struct has the names of what it embeds from its own package.
func (h *house) declared() map[string]bool {
	all, embeds := map[string]bool{}, map[string][]string{}
	for _, p := range h.packages {
		name := path.Base(p.dir)
		all[name] = true
		for _, f := range p.code() {
			for _, d := range f.syntax.Decls {
				switch d := d.(type) {
				case *ast.FuncDecl:
					all[strings.Join([]string{name, receiver(d), d.Name.Name}, ".")] = true
					all[name+"."+d.Name.Name] = all[name+"."+d.Name.Name] || d.Recv == nil
				case *ast.GenDecl:
					for _, s := range d.Specs {
						declareSpec(all, embeds, name, s)
					}
				}
			}
		}
	}
	for outer := range embeds {
		promote(all, embeds, outer, outer)
	}
	return all
}

// promote declares for a struct what a type has, and what that embeds.
func promote(all map[string]bool, embeds map[string][]string, outer, from string) {
	for name := range maps.Clone(all) {
		if member, found := strings.CutPrefix(name, from+"."); found {
			all[outer+"."+member] = true
		}
	}
	for _, inner := range embeds[from] {
		promote(all, embeds, outer, inner)
	}
}

func declareSpec(all map[string]bool, embeds map[string][]string, pkg string, s ast.Spec) {
	switch s := s.(type) {
	case *ast.ValueSpec:
		for _, n := range s.Names {
			all[pkg+"."+n.Name] = true
		}
	case *ast.TypeSpec:
		all[pkg+"."+s.Name.Name] = true
		if x, ok := s.Type.(*ast.StructType); ok {
			for _, field := range x.Fields.List {
				if id, ok := field.Type.(*ast.Ident); ok && len(field.Names) == 0 {
					embeds[pkg+"."+s.Name.Name] = append(embeds[pkg+"."+s.Name.Name], pkg+"."+id.Name)
				}
				for _, n := range field.Names {
					all[strings.Join([]string{pkg, s.Name.Name, n.Name}, ".")] = true
				}
			}
		}
	}
}

// receiver is the type that a method is of, "" for a function.
func receiver(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return ""
	}
	t := d.Recv.List[0].Type
	for {
		switch x := t.(type) {
		case *ast.StarExpr:
			t = x.X
		case *ast.IndexExpr:
			t = x.X
		case *ast.IndexListExpr:
			t = x.X
		case *ast.Ident:
			return x.Name
		default:
			return fmt.Sprintf("%T", t)
		}
	}
}

var packageRow = regexp.MustCompile("(?m)^\\| (\\d+) \\| `([^`]+)` \\| (yes|) ?\\|")

// TestPackageTableIsCurrent compares the package table of the architecture page with the enforced layers.
func TestPackageTableIsCurrent(t *testing.T) {
	const page = "docs/internals/architecture.md"
	text, err := os.ReadFile(filepath.Join("../..", page))
	if err != nil {
		t.Fatal(err)
	}
	var documented, enforced []string
	for _, m := range packageRow.FindAllSubmatch(text, -1) {
		documented = append(documented, fmt.Sprintf("| %s | `%s` | %s |", m[1], m[2], m[3]))
	}
	for i, floor := range append(slices.Clone(floors), []string{"cmd", "test"}) {
		for _, dir := range floor {
			isPure := ""
			if slices.Contains(pure, dir) {
				isPure = "yes"
			}
			enforced = append(enforced, fmt.Sprintf("| %d | `%s` | %s |", i+1, dir, isPure))
		}
	}
	for _, row := range enforced {
		if !slices.Contains(documented, row) {
			t.Errorf("%s lacks a row that begins with %s", page, row)
		}
	}
	for _, row := range documented {
		if !slices.Contains(enforced, row) {
			t.Errorf("%s has the row %s, which does not match rules_test.go", page, row)
		}
	}
}

// quotedCode matches a code block that directly follows the name of its file and a colon.
var quotedCode = regexp.MustCompile("(?s)`([\\w/]+\\.go)`:\n\n```go\n(.*?)```")

// TestContributingQuotesTheCode checks that the example command in CONTRIBUTING.md is the one in the source.
func TestContributingQuotesTheCode(t *testing.T) {
	read := func(file string) string {
		text, err := os.ReadFile(filepath.Join("../..", file))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	quotes := quotedCode.FindAllStringSubmatch(read("CONTRIBUTING.md"), -1)
	if len(quotes) == 0 {
		t.Fatal("CONTRIBUTING.md quotes no source file")
	}
	for _, q := range quotes {
		if file, code := q[1], q[2]; !strings.Contains(read(file), code) {
			t.Errorf("CONTRIBUTING.md quotes code that %s does not contain:\n%s", file, code)
		}
	}
}
