package discover

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"tribune/impl/base/system"
	"tribune/internal/text"
)

// The limits of one run of a program.
const (
	timeout    = time.Minute
	maxStdout  = 64 << 10 // about 4,000 addresses
	maxStderr  = 1 << 20  // discover logs several lines for each instance
	maxMessage = 1024     // how much of the output an error quotes
)

// Addresses runs the program, and returns the distinct addresses that it prints. There is at least one unless the
// error is not nil.
func (s Source) Addresses(ctx context.Context) ([]string, error) {
	stdout, err := s.run(ctx)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", s, err)
	}
	var addresses []string
	for word := range strings.FieldsSeq(stdout) {
		address := strings.Trim(word, `"`) // jq prints quotes
		if !isAddress(address) {
			// The word alone could be a part of a secret, which would not be recognized.
			return nil, fmt.Errorf("%v: the output is not a list of IP addresses or HOST:PORT: %q", s, s.excerpt(stdout))
		}
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	if len(addresses) == 0 {
		return nil, fmt.Errorf("%v: found no address", s)
	}
	return addresses, nil
}

// run returns the standard output of the program if it succeeds.
func (s Source) run(ctx context.Context) (string, error) {
	if err := s.find(); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("killed after %v", timeout))
	defer cancel()
	stdout := &buffer{limit: maxStdout, onOverflow: cancel}
	stderr := &buffer{limit: maxStderr, onOverflow: func() {}}
	status, err := system.Run(ctx, system.Command{Args: s.args, Stdout: stdout, Stderr: stderr})
	switch {
	case stdout.overflowed:
		return "", fmt.Errorf("the output is longer than %d KiB", maxStdout>>10)
	case err == nil && status == 0:
		plain, err := text.Decode(stdout.data) // the program may print a file
		return string(plain), err
	case err == nil:
		err = fmt.Errorf("exit status %d", status)
	}
	// Output that was cut off may end with the beginning of a secret.
	if message := s.excerpt(string(stderr.data)); message != "" && !stderr.overflowed {
		return "", fmt.Errorf("%w: %q", err, message)
	}
	return "", err
}

// excerpt returns the end of a program's output, where errors are, in one line and without secrets or debug lines.
func (s Source) excerpt(output string) string {
	var words []string
	for line := range strings.Lines(hide(output, slices.Concat(s.secrets, secretsInEnvironment()))) {
		if !strings.HasPrefix(line, "[DEBUG]") {
			words = append(words, strings.Fields(line)...)
		}
	}
	text := strings.Join(words, " ")
	if len(text) > maxMessage {
		return "..." + strings.ToValidUTF8(text[len(text)-maxMessage:], "")
	}
	return text
}

// isAddress reports whether word is an IP address with or without a port, or a host name with one. A name alone
// is refused, so that the words of a message are not looked up in DNS.
func isAddress(word string) bool {
	if _, err := netip.ParseAddr(strings.Trim(word, "[]")); err == nil {
		return true
	}
	if _, err := netip.ParseAddrPort(word); err == nil {
		return true
	}
	const digits = "0123456789"
	const nameBytes = digits + "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_.-"
	host, port, _ := strings.Cut(word, ":")
	return host != "" && strings.Trim(host, nameBytes) == "" && port != "" && len(port) <= 5 && strings.Trim(port, digits) == ""
}

// buffer collects output up to a limit.
type buffer struct {
	limit      int
	onOverflow func()

	data       []byte
	overflowed bool
}

// Write implements io.Writer.
func (b *buffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > b.limit {
		b.overflowed = true
		b.onOverflow()
		return 0, errors.New("too much output")
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
