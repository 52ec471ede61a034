// Package project has tests for each use of simctl test in CI. The first word of their names groups them.
package project

func size(cpus int) string {
	switch cpus {
	case 0:
		return "none"
	case 1:
		return "single"
	}
	return "several"
}

type pool[T any] struct{}

func (*pool[T]) abandon(result int) {
	results := make(chan int)
	go func() { results <- result }()
}
