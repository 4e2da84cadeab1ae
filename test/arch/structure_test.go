package arch

import (
	"fmt"
	"go/ast"
	"maps"
	"path"
	"slices"
)

// shape is what the rules about size and ownership know of a named type. Names have the form "coord.Machine".
type shape struct {
	dir      string
	fields   int      // including those of anonymous structs in it
	holds    []string // types of its fields, by value or by pointer
	pointsTo []string // those of them that are pointers
}

// shapes describes every type of the module outside tests, by its syntax.
func (h *house) shapes() map[string]*shape {
	all := map[string]*shape{}
	for _, p := range h.packages {
		of := func(name string) *shape {
			name = path.Base(p.dir) + "." + name
			if all[name] == nil {
				all[name] = &shape{dir: p.dir}
			}
			return all[name]
		}
		for _, f := range p.code() {
			ast.Inspect(f.syntax, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					return false
				case *ast.TypeSpec:
					if s, ok := n.Type.(*ast.StructType); ok {
						of(n.Name.Name).addFields(path.Base(p.dir), s)
					}
				}
				return true
			})
		}
	}
	return all
}

// addFields takes in the fields of a struct.
func (s *shape) addFields(pkg string, x *ast.StructType) {
	for _, field := range x.Fields.List {
		if inner, ok := field.Type.(*ast.StructType); ok {
			s.addFields(pkg, inner)
			continue
		}
		s.fields += max(1, len(field.Names))
		name := typeName(pkg, field.Type)
		s.holds = append(s.holds, name)
		if _, ok := field.Type.(*ast.StarExpr); ok {
			s.pointsTo = append(s.pointsTo, name)
		}
	}
}

// typeName names the type that an expression is or points to; "" if it has no name.
func typeName(pkg string, x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ident:
		return pkg + "." + x.Name
	case *ast.StarExpr:
		return typeName(pkg, x.X)
	case *ast.IndexExpr:
		return typeName(pkg, x.X)
	case *ast.SelectorExpr:
		return fmt.Sprint(x.X, ".", x.Sel)
	}
	return ""
}

// reach lists the types that can be reached from one by following some of its fields, itself included.
func reach(all map[string]*shape, from string, follow func(*shape) []string) []string {
	found := []string{from}
	for i := 0; i < len(found); i++ {
		for _, next := range follow(all[found[i]]) {
			if all[next] != nil && !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return found
}

func checkFields(h *house) (broken []string) {
	all := h.shapes()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s := all[name]
		limited := slices.ContainsFunc(smallStructs, func(dir string) bool { return under(s.dir, dir) })
		if limited && s.fields > maxFields && !slices.Contains(plainData, name) {
			broken = append(broken, fmt.Sprintf("%s has %d fields, %d are allowed", name, s.fields, maxFields))
		}
	}
	return broken
}

// checkOwners finds each type that points to a type which holds it, directly or through other fields.
func checkOwners(h *house) (broken []string) {
	all := h.shapes()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if under(all[name].dir, "test") {
			continue
		}
		for _, owner := range slices.Compact(slices.Sorted(slices.Values(all[name].pointsTo))) {
			if all[owner] == nil || owner == name || slices.Contains(backPointers, name+" -> "+owner) {
				continue
			}
			if slices.Contains(reach(all, owner, func(s *shape) []string { return s.holds }), name) {
				broken = append(broken, fmt.Sprintf("%s -> %s", name, owner))
			}
		}
	}
	return broken
}
