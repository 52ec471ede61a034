// Package image finds the package-level variables of a Go program in its ELF executable.
//
// The linker sorts variables by size, so variables of different packages are interleaved. Most variables
// have a name in the symbol table. File unnamed.go finds the packages of the rest.
package image

import (
	"bytes"
	"cmp"
	"debug/elf"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/sim/detrt"
)

// ErrStripped reports that a program has no symbol table.
var ErrStripped = errors.New("the program has no symbol table, which is needed to find its package-level variables: " +
	"build it without -ldflags=-s")

// symbol is a variable with a name.
type symbol struct {
	at, size   uintptr
	perProcess bool
}

// task is the runtime's initTask of a package.
type task struct {
	pkg string
	at  uintptr
}

// Variables returns the variables of which each simulated process has a copy, with their initial values.
// file is the path of the running executable, and perProcess reports whether a package's variables are copied.
// Each function in programs describes one simulated program, and reports whether that program initializes a package.
// If programs is empty, there is a single program, which initializes all per-process packages.
func Variables(file string, perProcess func(pkg string) bool, programs ...func(pkg string) bool) (detrt.Variables, error) {
	var v detrt.Variables
	f, err := elf.Open(file)
	if err != nil {
		return v, err
	}
	defer func() { _ = f.Close() }() // opened read-only
	if f.Type != elf.ET_EXEC {
		return v, fmt.Errorf("%s is of type %v: build it with -buildmode=exe", file, f.Type)
	}
	all, parts, inits, err := symbols(f, perProcess)
	if err != nil {
		return v, err
	}
	if len(programs) == 0 {
		programs = append(programs, perProcess)
	}
	for _, program := range programs {
		var tasks []uintptr
		for _, t := range inits {
			if program(t.pkg) {
				tasks = append(tasks, t.at)
			}
		}
		v.Inits = append(v.Inits, tasks)
	}
	contents, err := read(f)
	if err != nil {
		return v, err
	}
	shared, unknown := unnamed(contents, parts, all)
	all = append(all, shared...)
	slices.SortFunc(all, byAddress)
	for _, part := range parts {
		v.Pieces = append(v.Pieces, between(part, all)...)
	}
	fill(v.Pieces, contents)
	setCurrentValues(v.Pieces, unknown)
	return v, nil
}

func byAddress(a, b symbol) int { return cmp.Compare(a.at, b.at) }

// part is a range of memory that contains variables.
type part struct{ from, to uintptr }

// symbols returns all variables by address, the parts that contain them, and the tasks that
// initialize the per-process packages.
func symbols(f *elf.File, perProcess func(string) bool) (all []symbol, parts []part, inits []task, err error) {
	table, names := f.Section(".symtab"), f.Section(".strtab")
	if table == nil || names == nil {
		return nil, nil, nil, ErrStripped
	}
	entries, err := table.Data()
	if err != nil {
		return nil, nil, nil, err
	}
	text, err := names.Data()
	if err != nil {
		return nil, nil, nil, err
	}
	bounds := map[string]uintptr{}
	writable := map[int]bool{}
	for i, s := range f.Sections {
		writable[i] = slices.Contains([]string{".data", ".noptrdata", ".bss", ".noptrbss"}, s.Name)
	}
	for ; len(entries) >= elf.Sym64Size; entries = entries[elf.Sym64Size:] {
		e := f.ByteOrder
		name := text[e.Uint32(entries):]
		section := int(e.Uint16(entries[6:]))
		s := symbol{at: uintptr(e.Uint64(entries[8:])), size: uintptr(e.Uint64(entries[16:]))}
		name = name[:max(bytes.IndexByte(name, 0), 0)]
		if bytes.HasPrefix(name, []byte("runtime.")) && s.size == 0 {
			bounds[string(name)] = s.at
		}
		if !writable[section] || s.size == 0 {
			continue
		}
		pkg := packageOf(string(name))
		if s.perProcess = pkg != "" && perProcess(pkg); s.perProcess && bytes.HasSuffix(name, []byte("..inittask")) {
			inits = append(inits, task{pkg, s.at})
		}
		all = append(all, s)
	}
	for _, name := range []string{"noptrdata", "data", "bss", "noptrbss"} {
		parts = append(parts, part{bounds["runtime."+name], bounds["runtime.e"+name]})
	}
	from := bounds["runtime.covctrs"]
	to := bounds["runtime.ecovctrs"]
	if from < to { // the counters of -cover have no names
		all = append(all, symbol{at: from, size: to - from})
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.from, b.from) })
	slices.SortFunc(all, byAddress)
	return all, parts, inits, nil
}

// packageOf returns the import path of a symbol's package, with %2e for dots in its last element. It is "" for
// symbols of other languages and for symbols that the linker makes for the whole program.
func packageOf(name string) string {
	name, _, _ = strings.Cut(name, "[")
	slash := strings.LastIndexByte(name, '/') + 1
	dot := strings.IndexByte(name[slash:], '.')
	if dot < 0 || strings.Contains(name, ":") {
		return ""
	}
	return name[:slash+dot]
}

// wordSize is the size of a pointer.
const wordSize = 8

// between returns the ranges of a part that contain no shared variable.
func between(p part, all []symbol) (pieces []detrt.Piece) {
	from := p.from
	named := false
	end := func(at uintptr) {
		// An unnamed gap smaller than a word is padding.
		if at > from && (named || at-from >= wordSize) {
			pieces = append(pieces, detrt.Piece{At: from, Size: at - from})
		}
		named = false
	}
	first, _ := slices.BinarySearchFunc(all, p.from, func(s symbol, at uintptr) int { return cmp.Compare(s.at, at) })
	for _, s := range all[first:] {
		if s.at >= p.to {
			break
		}
		if s.perProcess {
			named = true
			continue
		}
		end(s.at)
		from = max(from, s.at+s.size)
	}
	end(p.to)
	return pieces
}

// content is the initial content of a section with variables.
type content struct {
	at    uintptr
	bytes []byte
}

// read returns the content of all writable sections that are stored in the file.
func read(f *elf.File) (all []content, err error) {
	for _, s := range f.Sections {
		if s.Type != elf.SHT_PROGBITS || s.Flags&elf.SHF_WRITE == 0 {
			continue
		}
		b, err := s.Data()
		if err != nil {
			return nil, err
		}
		all = append(all, content{uintptr(s.Addr), b})
	}
	return all, nil
}

// fill sets the initial values of the pieces.
func fill(pieces []detrt.Piece, contents []content) {
	for _, c := range contents {
		for i, p := range pieces {
			if at := p.At - c.at; p.At >= c.at && at+p.Size <= uintptr(len(c.bytes)) {
				pieces[i].Initial = c.bytes[at : at+p.Size]
			}
		}
	}
}
