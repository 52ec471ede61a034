package first

import (
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// library holds the Go expressions for the fields of a harness.Library. They call the tested package by the name lib.
type library struct {
	DB                                      string // the type of the handle
	Open, Get, Put, Delete, Close, NotFound string // "": none
}

// declarations are the package-level names of a package.
type declarations struct {
	funcs   map[string]*ast.FuncType // by name; that of a method is TYPE.NAME
	structs map[string]*ast.StructType
	vars    []string
}

func declarationsOf(files []source) declarations {
	d := declarations{funcs: map[string]*ast.FuncType{}, structs: map[string]*ast.StructType{}}
	for _, f := range files {
		if f.test || f.ast.Name.Name == "main" {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				name := n.Name.Name
				if receiver := typesOf(n.Recv); len(receiver) > 0 {
					name = strings.TrimPrefix(receiver[0], "*") + "." + name
				}
				d.funcs[name] = n.Type
				return false
			case *ast.TypeSpec:
				d.structs[n.Name.Name], _ = n.Type.(*ast.StructType)
			case *ast.ValueSpec:
				for _, name := range n.Names {
					d.vars = append(d.vars, name.Name)
				}
			}
			return true
		})
	}
	return d
}

// typesOf returns the type of each parameter or result in a list, which may be nil.
func typesOf(list *ast.FieldList) (all []string) {
	if list != nil {
		for _, f := range list.List {
			all = append(all, slices.Repeat([]string{types.ExprString(f.Type)}, max(len(f.Names), 1))...)
		}
	}
	return all
}

// notFoundError matches the usual names of the error for a missing key.
var notFoundError = regexp.MustCompile(`^Err(Key)?(NotFound|NotExists?|DoesNotExist)$|^ErrNo(Such)?Key$`)

// analyzeLibrary looks for a function that opens a store in the package in dir, and for the methods of its result.
func analyzeLibrary(dir string) (library, error) {
	files, err := parseDir(dir)
	if err != nil {
		return library{}, err
	}
	d := declarationsOf(files)
	for _, name := range []string{"OpenFile", "OpenDir", "Open", "OpenDB", "New", "NewDB", "NewStore", "Init"} {
		open := d.funcs[name]
		if open == nil || len(typesOf(open.Results)) != 2 {
			continue
		}
		handle := typesOf(open.Results)[0]
		base := strings.TrimPrefix(handle, "*")
		l := library{
			DB:     qualify(handle),
			Get:    d.method(handle, []string{"key"}, "([]byte, error)", "Get", "Read"),
			Put:    d.method(handle, []string{"key", "value"}, "error", "Put", "Set", "Write"),
			Delete: d.method(handle, []string{"key"}, "error", "Delete", "Del", "Remove", "Erase"),
			Close:  d.method(handle, nil, "error", "Close", "Shutdown"),
		}
		if l.Get == "" || l.Put == "" || !ast.IsExported(base) {
			continue
		}
		l.Open = fmt.Sprintf("func(dir string) (%s, error) { %s }", l.DB, d.callOpen(name, open))
		if i := slices.IndexFunc(d.vars, notFoundError.MatchString); i >= 0 {
			l.NotFound = "lib." + d.vars[i]
		}
		return l, nil
	}
	return library{}, fmt.Errorf("found no function such as Open in %s whose result has the methods Get and Put or Set; "+
		"write a harness.Library by hand, as go doc tribune/harness Library shows", dir)
}

// qualify prefixes the name of a type, which may be a pointer, with that of the tested package.
func qualify(typ string) string {
	if name, pointer := strings.CutPrefix(typ, "*"); pointer {
		return "*lib." + name
	}
	return "lib." + typ
}

// method returns a function with the parameters db and params, and the given results, that calls the first of the
// named methods whose signature fits. It returns "" if there is none.
func (d declarations) method(handle string, params []string, results string, names ...string) string {
	for _, name := range names {
		f := d.funcs[strings.TrimPrefix(handle, "*")+"."+name]
		if f == nil {
			continue
		}
		var args []string
		left := params
		for _, typ := range typesOf(f.Params) {
			switch {
			case typ == "[]byte" && len(left) > 0:
				args, left = append(args, left[0]), left[1:]
			case typ == "string" && len(left) > 0:
				args, left = append(args, "string("+left[0]+")"), left[1:]
			case !strings.HasPrefix(typ, "..."):
				args = append(args, d.defaultValue(typ))
			}
		}
		call := fmt.Sprintf("db.%s(%s)", name, strings.Join(args, ", "))
		body, fits := map[[2]string]string{
			{"error", "error"}:                   "return " + call,
			{"error", ""}:                        call + "; return nil",
			{"([]byte, error)", "[]byte, error"}: "return " + call,
			{"([]byte, error)", "string, error"}: "v, err := " + call + "; return []byte(v), err",
			{"([]byte, error)", "[]byte, bool"}:  "v, _ := " + call + "; return v, nil",
			{"([]byte, error)", "string, bool"}:  "v, _ := " + call + "; return []byte(v), nil",
		}[[2]string{results, strings.Join(typesOf(f.Results), ", ")}]
		if !fits || len(left) > 0 {
			continue
		}
		list := "db " + qualify(handle)
		if len(params) > 0 {
			list += ", " + strings.Join(params, ", ") + " []byte"
		}
		return fmt.Sprintf("func(%s) %s { %s }", list, results, body)
	}
	return ""
}

// defaultValue returns an expression for an argument of which only the type is known.
func (d declarations) defaultValue(typ string) string {
	switch base := strings.TrimPrefix(typ, "*"); {
	case slices.Contains(d.vars, "Default"+base) && base == typ:
		return "lib.Default" + typ
	case d.funcs["Default"+base] != nil && len(typesOf(d.funcs["Default"+base].Params)) == 0:
		return "lib.Default" + base + "()"
	case d.structs[typ] != nil:
		return "lib." + typ + "{}"
	case typ == "context.Context":
		return "context.Background()"
	case typ == "os.FileMode" || typ == "fs.FileMode":
		return "0o600"
	case typ == "bool":
		return "true" // usually whether to sync, or to create
	case typ == "string":
		return `"test"`
	case strings.Contains(typ, "int") && types.Universe.Lookup(typ) != nil || typ == "time.Duration":
		return "0"
	}
	return "nil"
}

// callOpen returns the statements that open the store in dir, which is an argument or a field of the options.
func (d declarations) callOpen(name string, open *ast.FuncType) string {
	var args []string
	setup, placed := "", false
	for _, typ := range typesOf(open.Params) {
		field := directoryField(d.structs[strings.TrimPrefix(typ, "*")])
		switch value := d.defaultValue(typ); {
		case strings.HasPrefix(typ, "..."):
		case typ == "string" && !placed:
			args, placed = append(args, `dir + "/db"`), true // it may be a file or a directory
		case field != "" && !placed:
			if value == "nil" {
				value = "&lib." + typ[1:] + "{}"
			}
			setup = fmt.Sprintf("\noptions := %s\noptions.%s = dir\n", value, field)
			args, placed = append(args, "options"), true
		default:
			args = append(args, value)
		}
	}
	return fmt.Sprintf("%sreturn lib.%s(%s)", setup, name, strings.Join(args, ", "))
}

// directoryField returns the field for a store's directory in a struct of options, which may be nil, or "".
func directoryField(options *ast.StructType) string {
	if options == nil {
		return ""
	}
	for _, f := range options.Fields.List {
		for _, name := range f.Names {
			if slices.Contains([]string{"Dir", "DirPath", "Directory", "DataDir", "Path"}, name.Name) {
				return name.Name
			}
		}
	}
	return ""
}
