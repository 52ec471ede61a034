package steps

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
)

// variable matches {{name.path}}, a part of a saved response, with |upper for upper case; and {{0xff}}, a byte.
var variable = regexp.MustCompile(`\{\{(?:([a-z]\w*)((?:\.[^\s.|{}]+)*)(\|upper)?|(0x[0-9a-f]{2}))\}\}`)

// braces matches what may be meant as a variable, with its first word.
var braces = regexp.MustCompile(`\{\{[\s.$]*(\w+)[^{}]*\}\}`)

// malformed returns a text in braces that begins with the name of a saved response, but is no variable; or "".
func malformed(s spec.Step, saved map[string]bool) string {
	for _, text := range Texts(&s) {
		for _, m := range braces.FindAllStringSubmatch(*text, -1) {
			if saved[m[1]] && !variable.MatchString(m[0]) {
				return m[0]
			}
		}
	}
	return ""
}

// Texts returns the fields of a step that may have variables.
func Texts(s *spec.Step) []*string {
	return []*string{&s.HTTP, &s.DNS, &s.Watch, &s.Token, &s.Header, &s.Body, &s.Want}
}

// Uses returns the names of the responses that a step needs.
func Uses(s spec.Step) (names []string) {
	for _, text := range Texts(&s) {
		for _, m := range variable.FindAllStringSubmatch(*text, -1) {
			if m[1] != "" {
				names = append(names, m[1])
			}
		}
	}
	return names
}

// unknownID is a well-formed ID that no object has.
const unknownID = "dead0000-0000-4000-8000-000000000000"

// missingField is the error of a step that was not taken, because one of its variables has no value.
type missingField struct{ error }

func (e missingField) Unwrap() error { return e.error }

// Expand replaces the variables of a step. If a response lacks a field, it returns an error, and leaves that variable.
func (d *Driver) Expand(s spec.Step) (_ spec.Step, err error) {
	for _, text := range Texts(&s) {
		*text = variable.ReplaceAllStringFunc(*text, func(reference string) string {
			m := variable.FindStringSubmatch(reference)
			if b, notByte := strconv.ParseUint(m[4], 0, 8); notByte == nil {
				return string([]byte{byte(b)})
			}
			response := d.Saved[m[1]]
			value, found := response.Field(m[2])
			switch {
			case found:
			case d.UnknownIDs && response.Status != http.StatusOK:
				value = unknownID
			default:
				err = missingField{mismatch.Got("the response %s is %v", m[1], response).Want("one with the field %s", m[2][1:])}
				return reference
			}
			if m[3] != "" {
				return strings.ToUpper(value)
			}
			return value
		})
	}
	return s, err
}

// Field returns the part of a response at a path such as ".0.ID". The empty path is the body, and ".index" is Index.
func (r Response) Field(path string) (value string, found bool) {
	switch path {
	case "":
		return string(r.Body), true
	case ".index":
		return fmt.Sprint(r.Index), true
	}
	v, _ := jsondiff.Parse(r.Body)
	for name := range strings.SplitSeq(path[1:], ".") {
		list, _ := v.([]any)
		object, _ := v.(map[string]any)
		v = object[name]
		if i, err := strconv.Atoi(name); err == nil && 0 <= i && i < len(list) {
			v = list[i]
		}
	}
	if text, isText := v.(string); isText {
		return text, true
	}
	return jsondiff.Text(v), v != nil
}

// Escape replaces the bytes that a text file cannot hold by variables.
func Escape(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if r == 0 || r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&b, "{{0x%02x}}", text[0])
		} else {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

// Prune makes a list of steps whole again after some were removed. A field of a missing response becomes a constant, a
// step that needs all of it is removed too, and responses that no step uses are not saved.
func Prune(all []spec.Step) (kept []spec.Step) {
	saved, used := map[string]bool{"": true}, map[string]bool{}
	for _, s := range all {
		possible := true
		for _, text := range Texts(&s) {
			*text = variable.ReplaceAllStringFunc(*text, func(reference string) string {
				switch m := variable.FindStringSubmatch(reference); {
				case saved[m[1]]:
					used[m[1]] = true
					return reference
				case strings.HasSuffix(strings.ToLower(m[2]), "index"):
					return "1"
				case m[2] == "":
					possible = false
				}
				return unknownID
			})
		}
		if possible {
			kept, saved[s.Save] = append(kept, s), true
		}
	}
	for i := range kept {
		if !used[kept[i].Save] {
			kept[i].Save = ""
		}
	}
	return kept
}
