// Package image finds the package-level variables of a Go program in its ELF executable.
//
// The linker sorts variables by size, so variables of different packages are interleaved. Most variables
// have a name in the symbol table. The others are classified as shared or per-process by reachability (see unnamed.go).
package image

import (
	"bytes"
	"cmp"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"tribune/sim/detrt"
)

// ErrStripped reports that a program has no symbol table.
var ErrStripped = errors.New("the program has no symbol table, which is needed to find its package-level variables: " +
	"build it without -ldflags=-s")

// symbol is a variable with a name, or an unnamed range of memory that is known to be shared by all processes.
type symbol struct {
	addr, size uintptr
	perProcess bool
}

// initTask is the runtime's initTask of a package.
type initTask struct {
	pkg  string
	addr uintptr
}

// Variables returns the variables of which each simulated process has a copy, with their initial values.
// file is the path of the running executable, and perProcess reports whether a package's variables are copied.
// Each function in programs reports whether one simulated program initializes a given per-process package.
// If programs is empty, there is a single program, which initializes all per-process packages.
func Variables(file string, perProcess func(pkg string) bool,
	programs ...func(pkg string) bool) (detrt.Variables, error) {
	var v detrt.Variables
	mapped, err := mapFile(file)
	if err != nil {
		return v, err
	}
	defer func() { _ = syscall.Munmap(mapped) }() // fails only for a wrong range
	f, err := elf.NewFile(bytes.NewReader(mapped))
	if err != nil {
		return v, err
	}
	if f.Type != elf.ET_EXEC {
		return v, fmt.Errorf("%s is of type %v: build it with -buildmode=exe", file, f.Type)
	}
	symbols, sections, inits, err := readSymbols(f, mapped, perProcess)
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
				tasks = append(tasks, t.addr)
			}
		}
		v.Inits = append(v.Inits, tasks)
	}
	contents, err := readContents(f)
	if err != nil {
		return v, err
	}
	shared, unknown := classifyUnnamed(contents, sections, symbols)
	padding, unknown := splitPadding(unknown, sections, symbols)
	symbols = slices.Concat(symbols, shared, padding)
	slices.SortFunc(symbols, byAddress)
	for _, r := range sections {
		v.Pieces = append(v.Pieces, perProcessPieces(r, symbols)...)
	}
	setInitialValues(v.Pieces, contents)
	setCurrentValues(v.Pieces, unknown)
	return v, nil
}

// mapFile maps a file into memory. Reading its symbol table instead would touch megabytes of fresh memory in each run.
func mapFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened read-only
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	mapped, err := syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ, syscall.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", name, err)
	}
	return mapped, nil
}

func byAddress(a, b symbol) int { return cmp.Compare(a.addr, b.addr) }

// addrRange is a range of memory that contains variables.
type addrRange struct{ from, to uintptr }

// readSymbols returns the symbols of variables sorted by address, the address ranges of their sections, and the tasks
// that initialize the per-process packages. mapped is the content of f.
func readSymbols(f *elf.File, mapped []byte, perProcess func(string) bool) (
	symbols []symbol, sections []addrRange, inits []initTask, err error,
) {
	table, names := f.Section(".symtab"), f.Section(".strtab")
	if table == nil || names == nil {
		return nil, nil, nil, ErrStripped
	}
	entries := mapped[table.Offset:][:table.Size]
	strtab := mapped[names.Offset:][:names.Size]
	bounds := map[string]uintptr{}
	writable := make([]bool, len(f.Sections))
	for i, s := range f.Sections {
		writable[i] = slices.Contains([]string{".data", ".noptrdata", ".bss", ".noptrbss"}, s.Name)
	}
	for ; len(entries) >= elf.Sym64Size; entries = entries[elf.Sym64Size:] {
		order := f.ByteOrder
		rest := strtab[order.Uint32(entries):] // begins with the name
		section := int(order.Uint16(entries[6:]))
		s := symbol{addr: uintptr(order.Uint64(entries[8:])), size: uintptr(order.Uint64(entries[16:]))}
		if isWritable := section < len(writable) && writable[section]; !isWritable && s.size > 0 {
			continue // most symbols, whose names so stay unread
		}
		name := string(rest[:max(bytes.IndexByte(rest, 0), 0)])
		if s.size == 0 {
			bounds[name] = s.addr
			continue
		}
		pkg := packageOf(name)
		s.perProcess = pkg != "" && !isTypeCache(name) && perProcess(pkg)
		if s.perProcess && strings.HasSuffix(name, "..inittask") {
			inits = append(inits, initTask{pkg, s.addr})
		}
		symbols = append(symbols, s)
	}
	for _, name := range []string{"noptrdata", "data", "bss", "noptrbss"} {
		sections = append(sections, addrRange{bounds["runtime."+name], bounds["runtime.e"+name]})
	}
	from := bounds["runtime.covctrs"]
	to := bounds["runtime.ecovctrs"]
	if from < to { // the counters of -cover have no names
		symbols = append(symbols, symbol{addr: from, size: to - from})
	}
	slices.SortFunc(sections, func(a, b addrRange) int { return cmp.Compare(a.from, b.from) })
	slices.SortFunc(symbols, byAddress)
	return symbols, sections, inits, nil
}

// isTypeCache reports whether a symbol is the compiler's cache for a type assertion or a type switch. These hold only what is
// true of the whole binary, so all processes can share them.
func isTypeCache(name string) bool {
	return strings.Contains(name, "..typeAssert.") || strings.Contains(name, "..interfaceSwitch.")
}

// packageOf returns the import path of a symbol's package, with %2e for dots in its last element. It is "" for
// a name without a dot, like that of a C global, and for one with a colon, like the linker's go:buildinfo.
// Type arguments in the name are ignored.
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

// perProcessPieces returns the ranges of a section that contain no shared variable and are not just padding.
func perProcessPieces(section addrRange, symbols []symbol) (pieces []detrt.Piece) {
	from := section.from
	hasSymbol := false
	endPiece := func(addr uintptr) {
		// An unnamed gap smaller than a word is padding.
		if addr > from && (hasSymbol || addr-from >= wordSize) {
			pieces = append(pieces, detrt.Piece{At: from, Size: addr - from})
		}
		hasSymbol = false
	}
	for _, s := range symbols[firstAt(symbols, section.from):] {
		if s.addr >= section.to {
			break
		}
		if s.perProcess {
			hasSymbol = true
			continue
		}
		endPiece(s.addr)
		from = max(from, s.addr+s.size)
	}
	endPiece(section.to)
	return pieces
}

// content is the initial content of a section with variables.
type content struct {
	addr  uintptr
	bytes []byte
}

// readContents returns the content of the writable sections of type SHT_PROGBITS, such as .data.
func readContents(f *elf.File) (contents []content, err error) {
	for _, s := range f.Sections {
		if s.Type != elf.SHT_PROGBITS || s.Flags&elf.SHF_WRITE == 0 {
			continue
		}
		b, err := s.Data()
		if err != nil {
			return nil, err
		}
		contents = append(contents, content{uintptr(s.Addr), b})
	}
	return contents, nil
}

// setInitialValues sets the initial values of the pieces.
func setInitialValues(pieces []detrt.Piece, contents []content) {
	for _, c := range contents {
		for i, p := range pieces {
			if offset := p.At - c.addr; p.At >= c.addr && offset+p.Size <= uintptr(len(c.bytes)) {
				pieces[i].Initial = c.bytes[offset : offset+p.Size]
			}
		}
	}
}
