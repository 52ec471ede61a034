//go:build tribune_sim

package detrt

import "unsafe"

//go:linkname simSetVars runtime.simSetVars
func simSetVars(at, size, kept []uintptr, initial []unsafe.Pointer, inits [][]uintptr, from uintptr, cold []bool)

//go:linkname simOwn runtime.simOwn
func simOwn(program int)

//go:linkname simInit runtime.simInit
func simInit(program int)

//go:linkname simAloof runtime.simAloof
func simAloof()

// SetVariables sets the package-level variables that nodes may have of their own, and their initial
// values. Call it once, before Run.
func SetVariables(v Variables) {
	const page = 4096
	first := v.Pieces[0].At &^ (page - 1)
	last := v.Pieces[len(v.Pieces)-1]
	own := make([]int, (last.At+last.Size-first)/page+1) // bytes of variables in each page
	same := make([]bool, len(own))
	for i := range same {
		same[i] = true
	}
	var at, size, kept []uintptr
	var end uintptr
	for _, p := range v.Pieces {
		for done := uintptr(0); done < p.Size; {
			from := p.At + done
			n := min(p.Size-done, page-from%page)
			end = (end+7)&^7 + from%8 // keeps words aligned, for the garbage collector
			at, size, kept = append(at, from), append(size, n), append(kept, end)
			end += n
			done += n
		}
	}
	initial := make([]unsafe.Pointer, end/8+1)
	all := unsafe.Slice((*byte)(unsafe.Pointer(&initial[0])), 8*len(initial))
	i := 0
	for _, p := range v.Pieces {
		for done := uintptr(0); done < p.Size; i++ {
			begins := all[kept[i] : kept[i]+size[i]]
			if p.Initial != nil {
				copy(begins, p.Initial[done:])
			}
			now := unsafe.Slice((*byte)(*(*unsafe.Pointer)(unsafe.Pointer(&at[i]))), size[i])
			number := (at[i] - first) / page
			own[number] += int(size[i])
			same[number] = same[number] && string(now) == string(begins)
			done += size[i]
		}
	}
	cold := make([]bool, len(own))
	for number := range cold {
		cold[number] = same[number] && own[number] == page
	}
	simSetVars(at, size, kept, initial, v.Inits, first, cold)
}

// Own gives the node of the running goroutine its own package-level variables and initializes the
// packages of a program, as a process does before main. The program is an index into
// Variables.Inits.
func Own(program int) { simOwn(program) }

// Init initializes those packages of a program that Own and earlier calls have not initialized in
// the running process.
func Init(program int) { simInit(program) }

// Aloof is a hint that the running goroutine uses none of the variables of SetVariables. Then its
// turns do not cost an exchange of variables.
func Aloof() { simAloof() }
