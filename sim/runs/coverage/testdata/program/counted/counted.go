// Package counted has blocks whose counts are known.
package counted

// Loop returns n, in n steps.
func Loop(n int) (sum int) {
	if n < 0 {
		panic("negative")
	}
	for range n {
		sum += 1
	}
	return sum
}
