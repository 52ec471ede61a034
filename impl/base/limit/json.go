package limit

import "tribune/impl/base/fault"

// Limits on a JSON body.
const (
	MaxItems  = 4096    // elements of one list, or members of one object
	MaxValues = 1 << 16 // elements and members in total
	MaxDepth  = 100     // nesting of lists and objects
)

// JSON returns an error of kind fault.TooLarge if a valid JSON text exceeds MaxItems, MaxValues or MaxDepth.
func JSON(text []byte) error {
	type container struct {
		name  []byte // the key whose value it is, or that of the container around it
		items int
	}
	open := []container{{name: []byte("body")}}
	var lastString, key []byte
	values := 0
	for i := 0; i < len(text); i++ {
		current := &open[len(open)-1]
		switch text[i] {
		case '"':
			end := stringEnd(text, i+1)
			lastString, i = text[i+1:end], end
		case ':':
			key = lastString
		case '[', '{':
			if key == nil {
				key = current.name
			}
			if len(open) > MaxDepth {
				return fault.New(fault.TooLarge, "%.64q is nested more than %d deep", key, MaxDepth)
			}
			open, key = append(open, container{key, 1}), nil
			values++
		case ']', '}':
			open, key = open[:max(len(open)-1, 1)], nil
		case ',':
			if current.items++; current.items > MaxItems {
				return fault.New(fault.TooLarge, "%.64q has more than %d elements", current.name, MaxItems)
			}
			key = nil
			values++
		}
		if values > MaxValues {
			return fault.New(fault.TooLarge, "the body has more than %d values", MaxValues)
		}
	}
	return nil
}

// stringEnd returns the position of the quote that ends the string whose content begins at start.
func stringEnd(text []byte, start int) int {
	i := start
	for ; i < len(text) && text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return min(i, len(text))
}
