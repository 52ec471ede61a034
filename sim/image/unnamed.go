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
	part
	perProcess, shared bool // whether it is reachable from a per-process variable, and from a shared one
}

// objects are sorted by address.
type objects []object

// unnamed finds the packages of variables without a name. Such a variable belongs to the package
// whose variables point to it in the program's file. The results are the variables of
// shared packages, and the variables of unknown packages, to which only machine
// code refers.
func unnamed(contents []content, parts []part, all []symbol) (shared []symbol, unknown []part) {
	found := gaps(parts, all)
	links := found.links(contents)
	found = found.split(links)
	for _, perProcess := range []bool{true, false} {
		for _, s := range all {
			if s.perProcess == perProcess {
				found.follow(links, part{s.at, s.at + s.size}, perProcess)
			}
		}
	}
	for _, o := range found {
		switch {
		case o.perProcess:
		case o.shared:
			shared = append(shared, symbol{at: o.from, size: o.to - o.from})
		default:
			unknown = append(unknown, o.part)
		}
	}
	return shared, unknown
}

// gaps returns the ranges without a name. Ranges shorter than a word are padding.
func gaps(parts []part, all []symbol) (list objects) {
	for _, p := range parts {
		from := p.from
		first, _ := slices.BinarySearchFunc(all, p.from, func(s symbol, at uintptr) int { return cmp.Compare(s.at, at) })
		for _, s := range append(all[first:len(all):len(all)], symbol{at: p.to}) {
			to := min(s.at, p.to)
			if to >= from+wordSize {
				list = append(list, object{part: part{from, to}})
			}
			if s.at >= p.to {
				break
			}
			from = max(from, s.at+s.size)
		}
	}
	return list
}

// at returns the index of the object that contains an address, or -1.
func (all objects) at(address uintptr) int {
	i, exact := slices.BinarySearchFunc(all, address, func(o object, at uintptr) int { return cmp.Compare(o.from, at) })
	if !exact {
		i--
	}
	if i < 0 || address >= all[i].to {
		return -1
	}
	return i
}

// link is a pointer: its own address, and the address to which it points.
type link struct{ at, to uintptr }

// links returns all words in the program's file that may point to an object, by address.
func (all objects) links(contents []content) (list []link) {
	if len(all) == 0 {
		return nil
	}
	first, last := all[0].from, all[len(all)-1].to
	for _, c := range contents {
		skip := -c.at & (wordSize - 1)
		if len(c.bytes) < int(skip)+wordSize {
			continue
		}
		words := unsafe.Slice((*uintptr)(unsafe.Pointer(&c.bytes[skip])), (len(c.bytes)-int(skip))/wordSize)
		for i, to := range words {
			if to >= first && to < last && all.at(to) >= 0 {
				list = append(list, link{c.at + skip + uintptr(i)*wordSize, to})
			}
		}
	}
	slices.SortFunc(list, func(a, b link) int { return cmp.Compare(a.at, b.at) })
	return list
}

// split divides objects at the targets of links, each of which may be the start of a separate variable.
func (all objects) split(links []link) (parts objects) {
	var targets []uintptr
	for _, l := range links {
		targets = append(targets, l.to)
	}
	slices.Sort(targets)
	for _, o := range all {
		for len(targets) > 0 && targets[0] < o.to {
			if targets[0] > o.from {
				parts = append(parts, object{part: part{o.from, targets[0]}})
				o.from = targets[0]
			}
			targets = targets[1:]
		}
		parts = append(parts, o)
	}
	return parts
}

// follow marks all objects that links in a range reach, directly or through other objects.
func (all objects) follow(links []link, from part, perProcess bool) {
	first, _ := slices.BinarySearchFunc(links, from.from, func(l link, at uintptr) int { return cmp.Compare(l.at, at) })
	for _, l := range links[first:] {
		if l.at >= from.to {
			return
		}
		o := &all[all.at(l.to)]
		if perProcess && o.perProcess || !perProcess && o.shared {
			continue
		}
		o.perProcess = o.perProcess || perProcess
		o.shared = o.shared || !perProcess
		all.follow(links, o.part, perProcess)
	}
}

// setCurrentValues sets the initial values of variables of unknown packages to their current values.
// Package initialization has written to some of them. If it runs again in each process, it writes
// the same values again.
func setCurrentValues(pieces []detrt.Piece, unknown []part) {
	for _, u := range unknown {
		i, exact := slices.BinarySearchFunc(pieces, u.from, func(p detrt.Piece, at uintptr) int {
			return cmp.Compare(p.At, at)
		})
		if !exact {
			i--
		}
		if i < 0 || u.to > pieces[i].At+pieces[i].Size {
			continue // padding
		}
		p := &pieces[i]
		now := unsafe.Slice(*(**byte)(unsafe.Pointer(&u.from)), u.to-u.from)
		if p.Initial == nil && slices.ContainsFunc(now, func(b byte) bool { return b != 0 }) {
			p.Initial = make([]byte, p.Size)
		}
		if p.Initial != nil {
			copy(p.Initial[u.from-p.At:], now)
		}
	}
}
