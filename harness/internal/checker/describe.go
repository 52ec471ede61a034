package checker

import "tribune/linearizability"

// SettleHint ends the text of a problem that a slow recovery can cause too. No code looks for it: such a problem has MayBeLate.
const SettleHint = "; if the system needs more time, raise System.Settle"

// DescribeRequest describes an operation without its response.
func DescribeRequest(o linearizability.Op) string {
	text := string(o.Kind) + " " + o.Key
	if o.Value != "" {
		text += " " + o.Value
	}
	return text
}

// DescribeResponse describes the response of an operation.
func DescribeResponse(o linearizability.Op) string {
	if o.Outcome == linearizability.OK && o.Kind == linearizability.Get && !o.Found {
		return "nothing"
	}
	return o.Seen
}

// excerpts shortens two long responses to the text around their first difference.
func excerpts(a, b string) (string, string) {
	const maxPrefix, limit = 20, 100 // characters
	x, y := []rune(a), []rune(b)
	common := 0
	for common < min(len(x), len(y)) && x[common] == y[common] {
		common++
	}
	cut := func(text []rune) string {
		if len(text) <= limit {
			return string(text)
		}
		from := max(0, common-maxPrefix)
		to := min(len(text), from+limit)
		short := string(text[from:to])
		if from > 0 {
			short = "..." + short
		}
		if to < len(text) {
			short += "..."
		}
		return short
	}
	return cut(x), cut(y)
}
