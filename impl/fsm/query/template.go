package query

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"tribune/impl/api"
)

// compile returns the regular expression of a template, nil if it has none, and a validationError if the
// template cannot be expanded.
func compile(q api.PreparedQuery) (*regexp.Regexp, error) {
	switch q.Template.Type {
	case "":
		return nil, nil
	case api.QueryNamePrefix:
	default:
		return nil, invalidf("Bad Template.Type '%s'", q.Template.Type)
	}
	var re *regexp.Regexp
	if q.Template.Regexp != "" {
		var err error
		if re, err = regexp.Compile(q.Template.Regexp); err != nil {
			return nil, invalidf("Bad Regexp: %v", err)
		}
	}
	_, err := render(q, re, q.Name)
	return re, err
}

// render expands a template for a name: it replaces ${...} in the strings of q.Service, except for its
// SamenessGroup, its Peer and the keys of its metadata. The template is not changed.
func render(q api.PreparedQuery, re *regexp.Regexp, name string) (api.PreparedQuery, error) {
	values := map[string]string{"name.full": name, "name.prefix": q.Name, "name.suffix": suffix(name, q.Name),
		"agent.segment": ""}
	var groups []string
	if re != nil {
		groups = re.FindStringSubmatch(name)
	}
	var firstErr error
	expand := func(text string) string {
		expanded, err := interpolate(text, values, groups)
		if err != nil && firstErr == nil {
			firstErr = invalidf("Bad format '%s' in Service: %v", text, err)
		}
		return expanded
	}
	q.Service = mapStrings(q.Service, expand)
	if q.Template.RemoveEmptyTags {
		tags := append([]string{}, q.Service.Tags...) // never nil
		q.Service.Tags = slices.DeleteFunc(tags, func(tag string) bool { return tag == "" })
	}
	return q, firstErr
}

// mapStrings returns a copy of s in which expand has replaced each string that may have ${...}.
func mapStrings(s api.ServiceQuery, expand func(string) string) api.ServiceQuery {
	s.Service, s.Near = expand(s.Service), expand(s.Near)
	s.Tags, s.IgnoreCheckIDs, s.Failover.Datacenters = expandList(s.Tags, expand), expandList(s.IgnoreCheckIDs, expand),
		expandList(s.Failover.Datacenters, expand)
	s.NodeMeta, s.ServiceMeta = expandMap(s.NodeMeta, expand), expandMap(s.ServiceMeta, expand)
	s.Failover.Targets = slices.Clone(s.Failover.Targets)
	for i, t := range s.Failover.Targets {
		s.Failover.Targets[i] = api.QueryFailoverTarget{Peer: expand(t.Peer), Datacenter: expand(t.Datacenter)}
	}
	return s
}

func expandList(list []string, expand func(string) string) []string {
	list = slices.Clone(list)
	for i := range list {
		list[i] = expand(list[i])
	}
	return list
}

func expandMap(m map[string]string, expand func(string) string) map[string]string {
	if m == nil {
		return nil
	}
	expanded := map[string]string{}
	for k, v := range m {
		expanded[k] = expand(v)
	}
	return expanded
}

// suffix returns the rest of a name after a prefix that matches it, ignoring case. It counts runes, since
// the upper and lower case of a letter may differ in their number of bytes.
func suffix(name, prefix string) string {
	for range prefix {
		_, size := utf8.DecodeRuneInString(name)
		name = name[size:]
	}
	return name
}

// interpolate replaces each ${NAME} by the value with that name, ${match(N)} by the group with that
// number, empty if missing, and $${ by ${.
func interpolate(text string, values map[string]string, groups []string) (string, error) {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		if !found {
			b.WriteString(text)
			return b.String(), nil
		}
		if literal, escaped := strings.CutSuffix(before, "$"); escaped {
			b.WriteString(literal + "${")
			text = rest
			continue
		}
		b.WriteString(before)
		expression, after, found := strings.Cut(rest, "}")
		if !found {
			return "", fmt.Errorf("missing closing brace after ${%s", rest)
		}
		value, err := evaluate(strings.TrimSpace(expression), values, groups)
		if err != nil {
			return "", err
		}
		b.WriteString(value)
		text = after
	}
}

func evaluate(expression string, values map[string]string, groups []string) (string, error) {
	if value, known := values[expression]; known {
		return value, nil
	}
	number, ok := strings.CutPrefix(expression, "match(")
	if ok {
		number, ok = strings.CutSuffix(number, ")")
	}
	if !ok {
		return "", fmt.Errorf("%q is not one of name.full, name.prefix, name.suffix, agent.segment or match(N)", expression)
	}
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if err != nil {
		return "", fmt.Errorf("match(%s): %w", number, err)
	}
	if n < 0 || n >= len(groups) {
		return "", nil
	}
	return groups[n], nil
}
