package text

import "fmt"

// Count formats a number with a singular or plural noun: "1 client", "5 clients".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
