package overview

import (
	"regexp"
	"slices"
	"strings"
)

// Words is a search for plain words.
type Words []Word

// Word is one word of a search.
type Word struct {
	Text  string // in lower case, without quotes
	Whole bool   // it matches only a whole value, not a part of one
}

var (
	wordPattern   = regexp.MustCompile(`(?:"[^"]*"|[^\s\pZ])+`) // spaces within quotes do not end a word
	quotedPattern = regexp.MustCompile(`"([^"]*)"`)
)

// ParseWords splits a search into its words. Those with quotes, and those of the form key=value, are whole.
func ParseWords(search string) Words {
	var words Words
	for _, typed := range wordPattern.FindAllString(strings.ToLower(search), -1) {
		text := quotedPattern.ReplaceAllString(typed, "$1")
		key, value, _ := strings.Cut(text, "=")
		isPair := key != "" && value != ""
		if text != "" {
			words = append(words, Word{Text: text, Whole: isPair || text != typed})
		}
	}
	return words
}

// Match reports whether each word matches one of the texts, ignoring case.
func (w Words) Match(texts ...string) bool {
	for _, word := range w {
		if !slices.ContainsFunc(texts, word.matches) {
			return false
		}
	}
	return true
}

func (w Word) matches(text string) bool {
	text = strings.ToLower(text)
	if !w.Whole {
		return strings.Contains(text, w.Text)
	}
	_, value, _ := strings.Cut(text, "=") // "r1" finds rack=r1
	return w.Text == text || w.Text == value
}

// WithPairs returns free texts, such as a check's output, together with their words of the form key=value.
// Each of those then counts as a whole value.
func WithPairs(texts ...string) []string {
	all := slices.Clip(texts)
	for _, text := range texts {
		for word := range strings.FieldsSeq(text) {
			if strings.Contains(word, "=") {
				all = append(all, strings.ReplaceAll(strings.Trim(word, ",;:.()[]{}"), `"`, ""))
			}
		}
	}
	return all
}
