package gotest

import (
	"fmt"
	"strconv"
	"strings"
)

const maxCPUs = 4096

// ParseCPUs parses the value of -cpu.
func ParseCPUs(list string) (cpus []int, err error) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		n, err := strconv.Atoi(word)
		if err != nil || n < 1 || n > maxCPUs {
			return nil, fmt.Errorf("give numbers from 1 to %d, separated by commas", maxCPUs)
		}
		cpus = append(cpus, n)
	}
	return cpus, nil
}

func formatCPUs(cpus []int) string {
	var words []string
	for _, n := range cpus {
		words = append(words, strconv.Itoa(n))
	}
	return strings.Join(words, ",")
}

// cpusOf returns the value of -cpu under a seed.
func (o Options) cpusOf(seed uint64) []int {
	if len(o.CPUs) > 0 {
		return o.CPUs
	}
	choices := []int{8, 4, 2, 3, 1} // their number is coprime to the periods in which seeds take their schedules
	return []int{choices[seed%uint64(len(choices))]}
}
