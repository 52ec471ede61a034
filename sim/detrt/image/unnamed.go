package image

import (
	"cmp"
	"slices"
	"unsafe"

	"tribune/sim/detrt"
)

// object is a variable without a name, such as the target of var x = &T{} or the array behind
// var s = []T{...}.
type object struct {
	addrRange
	perProcess, shared bool // whether it is reachable from a per-process variable, and from a shared one
}

// objects are sorted by address.
type objects []object

// classifyUnnamed classifies the variables without a name by the pointers in the program's file. It returns the
// shared ones, which only shared variables reach, and those of unknown packages, which no named variable reaches.
// All but the shared ones are per-process.
func classifyUnnamed(contents []content, sections []addrRange, symbols []symbol) (
	shared []symbol, unknown []addrRange,
) {
	objs := gaps(sections, symbols)
	pointers := objs.pointers(contents)
	objs = objs.split(pointers)
	for _, perProcess := range []bool{true, false} {
		for _, s := range symbols {
			if s.perProcess == perProcess {
				objs.markReachable(pointers, addrRange{s.addr, s.addr + s.size}, perProcess)
			}
		}
	}
	for _, o := range objs {
		switch {
		case o.perProcess:
		case o.shared:
			shared = append(shared, symbol{addr: o.from, size: o.to - o.from})
		default:
			unknown = append(unknown, o.addrRange)
		}
	}
	return shared, unknown
}

// gaps returns the ranges that no symbol covers. It assumes that those shorter than a word are padding, and omits them.
func gaps(sections []addrRange, symbols []symbol) (list objects) {
	for _, section := range sections {
		from := section.from
		first := firstAt(symbols, section.from)
		for _, s := range append(symbols[first:len(symbols):len(symbols)], symbol{addr: section.to}) {
			to := min(s.addr, section.to)
			if to >= from+wordSize {
				list = append(list, object{addrRange: addrRange{from, to}})
			}
			if s.addr >= section.to {
				break
			}
			from = max(from, s.addr+s.size)
		}
	}
	return list
}

// indexOf returns the index of the object that contains an address, or -1.
func (objs objects) indexOf(address uintptr) int {
	i, exact := slices.BinarySearchFunc(objs, address, func(o object, addr uintptr) int {
		return cmp.Compare(o.from, addr)
	})
	if !exact {
		i--
	}
	if i < 0 || address >= objs[i].to {
		return -1
	}
	return i
}

// pointer is a word at addr that holds the address target.
type pointer struct{ addr, target uintptr }

// pointers returns all words in contents that may point to an object, sorted by their own address.
func (objs objects) pointers(contents []content) (list []pointer) {
	if len(objs) == 0 {
		return nil
	}
	first, last := objs[0].from, objs[len(objs)-1].to
	for _, c := range contents {
		skip := -c.addr & (wordSize - 1)
		if len(c.bytes) < int(skip)+wordSize {
			continue
		}
		words := unsafe.Slice((*uintptr)(unsafe.Pointer(&c.bytes[skip])), (len(c.bytes)-int(skip))/wordSize)
		for i, target := range words {
			if target >= first && target < last && objs.indexOf(target) >= 0 {
				list = append(list, pointer{c.addr + skip + uintptr(i)*wordSize, target})
			}
		}
	}
	slices.SortFunc(list, func(a, b pointer) int { return cmp.Compare(a.addr, b.addr) })
	return list
}

// split divides objects at the targets of pointers, each of which may be the start of a separate variable.
func (objs objects) split(pointers []pointer) (result objects) {
	var targets []uintptr
	for _, p := range pointers {
		targets = append(targets, p.target)
	}
	slices.Sort(targets)
	for _, o := range objs {
		for len(targets) > 0 && targets[0] < o.to {
			if targets[0] > o.from {
				result = append(result, object{addrRange: addrRange{o.from, targets[0]}})
				o.from = targets[0]
			}
			targets = targets[1:]
		}
		result = append(result, o)
	}
	return result
}

// markReachable marks all objects that the pointers in r reach, directly or through other objects.
func (objs objects) markReachable(pointers []pointer, r addrRange, perProcess bool) {
	first, _ := slices.BinarySearchFunc(pointers, r.from, func(p pointer, addr uintptr) int {
		return cmp.Compare(p.addr, addr)
	})
	for _, p := range pointers[first:] {
		if p.addr >= r.to {
			return
		}
		o := &objs[objs.indexOf(p.target)]
		if perProcess && o.perProcess || !perProcess && o.shared {
			continue
		}
		o.perProcess = o.perProcess || perProcess
		o.shared = o.shared || !perProcess
		objs.markReachable(pointers, o.addrRange, perProcess)
	}
}

// setCurrentValues sets the initial values of variables of unknown packages to their current values.
// Package initialization has written to some of them. If it runs again in a process, it overwrites
// those values.
func setCurrentValues(pieces []detrt.Piece, unknown []addrRange) {
	for _, u := range unknown {
		i, exact := slices.BinarySearchFunc(pieces, u.from, func(p detrt.Piece, addr uintptr) int {
			return cmp.Compare(p.At, addr)
		})
		if !exact {
			i--
		}
		if i < 0 || u.to > pieces[i].At+pieces[i].Size {
			continue // padding
		}
		p := &pieces[i]
		current := unsafe.Slice(*(**byte)(unsafe.Pointer(&u.from)), u.to-u.from)
		if p.Initial == nil && slices.ContainsFunc(current, func(b byte) bool { return b != 0 }) {
			p.Initial = make([]byte, p.Size)
		}
		if p.Initial != nil {
			copy(p.Initial[u.from-p.At:], current)
		}
	}
}
