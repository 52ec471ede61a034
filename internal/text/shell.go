package text

import "strings"

// ShellQuote returns s as one word for a POSIX shell. It adds quotes unless s is non-empty and
// consists only of ASCII letters, digits and the characters _./:@+-.
func ShellQuote(s string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@+-"
	if s != "" && strings.Trim(s, plain) == "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
