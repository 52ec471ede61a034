//go:build tribune_sim

package detrt

import "unsafe"

//go:linkname simSetVars runtime.simSetVars
func simSetVars(addrs, sizes, offsets []uintptr, initial []unsafe.Pointer, inits [][]uintptr, firstPage uintptr,
	cold []bool)

//go:linkname simInitProcess runtime.simInitProcess
func simInitProcess(program int)

//go:linkname simInit runtime.simInit
func simInit(program int)

//go:linkname simNoVariables runtime.simNoVariables
func simNoVariables()

// SetVariables sets the package-level variables of which each node may have its own copy, and their initial
// values. Call it once, before Run.
func SetVariables(v Variables) {
	first := v.Pieces[0].At &^ (pageSize - 1)
	last := v.Pieces[len(v.Pieces)-1]
	varBytes := make([]int, (last.At+last.Size-first)/pageSize+1) // bytes of variables in each page
	unchanged := make([]bool, len(varBytes))
	for i := range unchanged {
		unchanged[i] = true
	}
	// Split the pieces into blocks, so that one variable that changes does not make a whole page worth copying. offsets has
	// the offset of each new piece in a process's private copy.
	const blockSize = pageSize / 8
	var addrs, sizes, offsets []uintptr
	var end uintptr
	for _, p := range v.Pieces {
		for done := uintptr(0); done < p.Size; {
			from := p.At + done
			n := min(p.Size-done, blockSize-from%blockSize)
			end = (end+7)&^7 + from%8 // keeps words aligned, for the garbage collector
			addrs, sizes, offsets = append(addrs, from), append(sizes, n), append(offsets, end)
			end += n
			done += n
		}
	}
	initial := make([]unsafe.Pointer, end/8+1)
	all := unsafe.Slice((*byte)(unsafe.Pointer(&initial[0])), 8*len(initial))
	i := 0
	for _, p := range v.Pieces {
		for done := uintptr(0); done < p.Size; i++ {
			initialBytes := all[offsets[i] : offsets[i]+sizes[i]]
			if p.Initial != nil {
				copy(initialBytes, p.Initial[done:])
			}
			current := unsafe.Slice((*byte)(*(*unsafe.Pointer)(unsafe.Pointer(&addrs[i]))), sizes[i])
			pageIndex := (addrs[i] - first) / pageSize
			varBytes[pageIndex] += int(sizes[i])
			unchanged[pageIndex] = unchanged[pageIndex] && string(current) == string(initialBytes)
			done += sizes[i]
		}
	}
	// A cold page holds only per-process variables that still have their initial values.
	cold := make([]bool, len(varBytes))
	for pageIndex := range cold {
		cold[pageIndex] = unchanged[pageIndex] && varBytes[pageIndex] == pageSize
	}
	simSetVars(addrs, sizes, offsets, initial, v.Inits, first, cold)
}

// InitProcess gives the node of the running goroutine its own package-level variables and initializes the
// packages of a program, as a process does before main. The program is an index into
// Variables.Inits.
func InitProcess(program int) { simInitProcess(program) }

// Init initializes those packages of a program that InitProcess and earlier calls have not initialized in
// the running node's process.
func Init(program int) { simInit(program) }

// NoVariables declares that the running goroutine uses none of the variables of SetVariables. The runtime
// then does not swap the variables when it switches to that goroutine.
func NoVariables() { simNoVariables() }
