package casefile

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/token"
)

// ParseDuration is like time.ParseDuration, but also accepts spaces, any letter case, days, and the usual longer
// names of units: "5min", "1 hour 30 Minutes", "2d".
func ParseDuration(text string) (time.Duration, error) {
	text = strings.ToLower(strings.Join(strings.Fields(text), ""))
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	term := regexp.MustCompile(`([\d.]+)(\pL+)`)
	d, err := time.ParseDuration(term.ReplaceAllStringFunc(text, func(found string) string {
		parts := term.FindStringSubmatch(found)
		number, unit := parts[1], parts[2]
		switch unit {
		case "nsec", "nanosecond", "nanoseconds":
			return number + "ns"
		case "usec", "µsec", "microsecond", "microseconds":
			return number + "us"
		case "msec", "msecs", "millis", "millisecond", "milliseconds":
			return number + "ms"
		case "sec", "secs", "second", "seconds":
			return number + "s"
		case "min", "mins", "minute", "minutes":
			return number + "m"
		case "hr", "hrs", "hour", "hours":
			return number + "h"
		case "d", "day", "days":
			if days, err := strconv.ParseFloat(number, 64); err == nil {
				return strconv.FormatFloat(24*days, 'f', -1, 64) + "h"
			}
		}
		return found
	}))
	if err != nil {
		return 0, errUnit
	}
	return d, nil
}

// parseBandwidth returns the bits per second of a text such as 100Mbit, 1.5 Gbps or 10MB/s. A capital B means bytes.
// "MBPS" and "MB" are refused, since people write them for either.
func parseBandwidth(text string) (int64, bool) {
	form := regexp.MustCompile(`^([\d.]+(?:e\d+)?) *([kKmMgGtT]?)((?i:bits?(?:/s|/sec)?)|bps|b/s|Bps|B/s|)$`)
	parts := form.FindStringSubmatch(text)
	if parts == nil {
		return 0, false
	}
	number, err := strconv.ParseFloat(parts[1], 64)
	number *= map[string]float64{"": 1, "k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12}[strings.ToLower(parts[2])]
	if unit := parts[3]; unit == "Bps" || unit == "B/s" {
		number *= 8
	}
	return int64(math.Round(number)), err == nil && number >= 1 && number < math.MaxInt64
}

const commaAdvice = "write numbers with a decimal point, and without commas between thousands"

// hasCommaInNumber reports whether text begins like 0,5 or 1,000.
func hasCommaInNumber(text string) bool { return regexp.MustCompile(`^[+-]?\d+,\d`).MatchString(text) }

// checkCommas returns an error for a value such as 0,5 between braces, which YAML reads as 0 and a further key, 5.
func checkCommas(tokens token.Tokens) error {
	for i := 2; i+2 < len(tokens); i++ {
		endsValue := tokens[i].Type == token.CollectEntryType && tokens[i-2].Type == token.MappingValueType
		keyFollows := tokens[i+2].Type == token.MappingValueType
		if !endsValue || keyFollows {
			continue
		}
		if number := tokens[i-1].Value + "," + tokens[i+1].Value; hasCommaInNumber(number) {
			return &lineError{tokens[i].Position.Line, fmt.Sprintf("the comma in %s ends the value; %s", number, commaAdvice)}
		}
	}
	return nil
}
