//go:build !tribune_sim

package detrt

import "syscall"

// SetKernel does nothing without the overlay.
func (n *Node) SetKernel(Kernel) {}

// OnRecover does nothing without the overlay.
func (n *Node) OnRecover(func(value any)) {}

// Leaked is always empty without the overlay.
func Leaked() []uintptr { return nil }

// Handles is always false without the overlay.
func (n *Node) Handles(syscall.Signal) bool { return false }

// Signal does nothing without the overlay.
func (n *Node) Signal(syscall.Signal) {}

// Crash panics without the overlay.
func Crash(text string) { panic(text) }
