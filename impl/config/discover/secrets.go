package discover

import (
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const hidden = "<hidden>"

// isPublic reports whether a key of a provider only says which machines to find. The values of all other keys count as
// secrets, since each provider has its own names for credentials.
func isPublic(key string) bool {
	return slices.Contains([]string{
		"provider", "region", "datacenter", "zone_pattern", "project_name", "resource_group", "vm_scale_set",
		"tag_key", "tag_name", "tag_value", "category_name", "label_key", "label_value", "label_selector",
		"field_selector", "namespace", "service", "domain", "ecs_cluster", "ecs_family", "addr_type", "address_type",
	}, key)
}

// secretsInEnvironment returns the values of the variables that programs inherit and that look like credentials.
func secretsInEnvironment() []string {
	isCredential := regexp.MustCompile(`(?i)key|token|secret|password|credential`)
	var secrets []string
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); isCredential.MatchString(name) {
			secrets = append(secrets, value)
		}
	}
	return secrets
}

// spellings returns the forms in which a program may print a secret: as it is, quoted, or in a URL. Of USER:PASSWORD,
// alone or in a URL, it may print only the password.
func spellings(secret string) []string {
	quoted := strconv.Quote(secret)
	all := []string{secret, quoted[1 : len(quoted)-1], url.QueryEscape(secret), url.PathEscape(secret)}
	if match := regexp.MustCompile(`:([^:@/]+)(@|$)`).FindStringSubmatch(secret); match != nil {
		all = append(all, match[1])
	}
	return slices.Compact(all)
}

// shortSecret is the length up to which a secret is hidden only as a whole word. Most such values are options, and
// hiding "1" or "-q" within words would make the text unreadable.
const shortSecret = 3

// hide replaces the secrets in text, even if they overlap.
func hide(text string, secrets []string) string {
	covered := make([]bool, len(text))
	for _, secret := range secrets {
		for _, s := range spellings(secret) {
			for start := range text {
				end := start + len(s)
				if strings.HasPrefix(text[start:], s) &&
					(len(s) > shortSecret || !isAlphanumeric(text, start-1) && !isAlphanumeric(text, end)) {
					for i := start; i < end; i++ {
						covered[i] = true
					}
				}
			}
		}
	}
	var b strings.Builder
	for i := range len(text) {
		switch {
		case !covered[i]:
			b.WriteByte(text[i])
		case i == 0 || !covered[i-1]:
			b.WriteString(hidden)
		}
	}
	return b.String()
}

// isAlphanumeric reports whether text has an ASCII letter or digit at index i, which may be out of range.
func isAlphanumeric(text string, i int) bool {
	if i < 0 || i >= len(text) {
		return false
	}
	c := text[i]
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}
