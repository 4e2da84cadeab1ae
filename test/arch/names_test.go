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

// The documents that name parts of the code. Others are for users.
var documents = []string{"CONTRIBUTING.md", "DESIGN.md", "docs/architecture.md", "docs/tour.md", "docs/decisions/*.md"}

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

// misnamed says what is wrong with a name, "" if nothing, or if it names no code.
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

var floorRow = regexp.MustCompile("(?m)^\\| (\\d+) \\| `([^`]+)` \\| (yes|) ?\\|")

// TestThePlanIsTheHouse: docs/architecture.md lists the floors as they are.
func TestThePlanIsTheHouse(t *testing.T) {
	text, err := os.ReadFile("../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	var drawn, built []string
	for _, m := range floorRow.FindAllSubmatch(text, -1) {
		drawn = append(drawn, fmt.Sprintf("%s %s %s", m[1], m[2], m[3]))
	}
	for i, floor := range append(slices.Clone(floors), []string{"cmd", "test"}) {
		for _, room := range floor {
			isPure := ""
			if slices.Contains(pure, room) {
				isPure = "yes"
			}
			built = append(built, fmt.Sprintf("%d %s %s", i+1, room, isPure))
		}
	}
	slices.Sort(drawn)
	slices.Sort(built)
	if !slices.Equal(drawn, built) {
		t.Errorf("docs/architecture.md draws\n%q\nand the house is\n%q", drawn, built)
	}
}
