package ui

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"html/template"
	"math"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"tribune/impl/api"
	"tribune/impl/api/health"
	"tribune/impl/fsm/overview"
)

func templateFuncs() template.FuncMap {
	return template.FuncMap{
		"address":      overview.Address,
		"age":          func(t time.Time) string { return age(time.Since(t)) },
		"clip":         clip,
		"count":        count,
		"duration":     func(d api.Duration) time.Duration { return time.Duration(d) },
		"hides":        func(s string) bool { return strings.ContainsFunc(fieldText(s), invisible) },
		"host":         hostName,
		"isNever":      func(d api.Duration) bool { return d < 0 || d == math.MaxInt64 },
		"isRegistered": isRegistered,
		"isURL":        isWebURL,
		"join":         strings.Join,
		"minus":        func(a, b int) int { return a - b },
		"lines":        visibleLines,
		"ms":           milliseconds,
		"name":         visibleName,
		"node":         formatNode,
		"now":          time.Now,
		"number":       number,
		"percent":      func(part, whole int) string { return strconv.Itoa((100*part + whole - 1) / whole) },
		"rowID":        rowID,
		"service":      formatService,
		"status":       func(s string) string { return health.Worse(s, api.HealthPassing) },
		"string":       func(b []byte) string { return string(b) },
		"target":       checkTarget,
		"text":         visibleText,
	}
}

// invisible reports whether r is a control or bidirectional formatting character, other than newline and tab.
// Such characters could hide or reorder text.
func invisible(r rune) bool {
	return unicode.IsControl(r) && r != '\n' && r != '\t' || r > unicode.MaxLatin1 && unicode.Is(unicode.Bidi_Control, r)
}

// visibleText turns CRLF into LF, and shows the characters that [invisible] selects as escapes.
func visibleText(s string) string { return escape(strings.ReplaceAll(s, "\r\n", "\n"), invisible) }

// visibleName shows all unprintable characters as escapes, including newlines and tabs.
func visibleName(s string) string {
	return escape(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// escape replaces the selected characters, and invalid UTF-8, with their escapes in a Go string literal.
func escape(s string, selected func(rune) bool) string {
	var b strings.Builder
	copied := 0
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		if selected(r) || r == utf8.RuneError && size == 1 {
			b.WriteString(s[copied:i])
			b.WriteString(strings.Trim(strconv.QuoteToASCII(s[i:i+size]), `"`))
			copied = i + size
		}
		i += size
	}
	return b.String() + s[copied:]
}

// clip shortens a text to about n bytes. It keeps both ends: the output of a check tends to begin
// with what was tried and to end with the error.
func clip(n int, s string) string {
	s = strings.TrimSpace(s)
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n/2], "") + " … " + strings.ToValidUTF8(s[len(s)-n/2:], "")
}

// hostName returns a node's name without its domain, which most nodes of a site share.
func hostName(node string) string {
	if _, err := netip.ParseAddr(node); err == nil {
		return node
	}
	host, _, _ := strings.Cut(node, ".")
	return cmp.Or(host, node)
}

// age formats a duration in its largest units. Keep it in sync with age in assets/ui.js.
func age(d time.Duration) string {
	s := max(int64(d.Seconds()), 0)
	switch {
	case s < 60:
		return fmt.Sprintf("%d s", s)
	case s < 3600:
		return fmt.Sprintf("%d min", s/60)
	case s < 86400:
		return fmt.Sprintf("%d h %d min", s/3600, s%3600/60)
	}
	return fmt.Sprintf("%d d %d h", s/86400, s%86400/3600)
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }

// number formats a count with separators for thousands.
func number(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", number(n/1000), n%1000)
}

// count formats n followed by a noun, to which it appends "s" unless n is 1.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return number(n) + " " + noun + "s"
}

// rowID returns the element ID by which the script recognizes a row in the next update.
func rowID(parts ...string) string {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q", parts)
	return "r" + strconv.FormatUint(h.Sum64(), 36)
}

// isWebURL reports whether s is an http or https URL with a host and without spaces.
func isWebURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && !strings.Contains(s, " ")
}

// checkTarget returns what a check probes, if the catalog knows it.
func checkTarget(d api.HealthCheckDefinition) string {
	if d.HTTP == "" {
		return cmp.Or(d.TCP, d.UDP, d.GRPC, d.H2PING, d.OSService)
	}
	u, err := url.Parse(d.HTTP)
	if err != nil {
		return "an invalid URL" // it may contain a password
	}
	return u.Redacted()
}
