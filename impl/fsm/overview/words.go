package overview

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Words is a search for plain words.
type Words []Word

// Word is one word of a search.
type Word struct {
	Text  string // in lower case, without quotes
	Whole bool   // it matches only a whole value, not a part of one
	typed string // in lower case, with its quotes

	isPhrase bool   // it is several words in quotes, which also match within a text
	spaced   string // like typed, but with the spaces that were typed around "="; empty if there were none
}

var (
	wordPattern   = regexp.MustCompile(`(?:"[^"]*"|\s*=\s*|[^\s\pZ])+`) // spaces within quotes or around "=" do not end a word
	equalsPattern = regexp.MustCompile(`("[^"]*")|\s*(=)\s*`)           // the first group skips what is within quotes
	quotedPattern = regexp.MustCompile(`"([^"]*)"`)
)

// ParseWords splits a search into its words. Those with quotes, and those of the form key=value, are whole:
// v2 finds v20, but "v2" finds only v2 and version=v2, and rack=r1 does not find rack=r10.
// A quoted phrase, such as "connection refused", may also be a part of a text, but not of a word or a pair:
// "rack 1" does not find rack 10, nor "os=Ubuntu 22" os=Ubuntu 22 LTS.
func ParseWords(search string) Words {
	var words Words
	for _, spaced := range wordPattern.FindAllString(strings.ToLower(search), -1) {
		typed := equalsPattern.ReplaceAllString(spaced, "$1$2")
		text := quotedPattern.ReplaceAllString(typed, "$1")
		if text == "" {
			continue
		}
		key, value, _ := strings.Cut(text, "=")
		isPair := key != "" && value != ""
		word := Word{Text: text, typed: typed}
		word.isPhrase = typed == `"`+text+`"` && len(strings.Fields(text)) > 1
		word.Whole = !word.isPhrase && (isPair || text != typed)
		if spaced != typed {
			word.spaced = spaced
		}
		words = append(words, word)
	}
	return words
}

// Match reports whether each word matches one of the texts, ignoring case, or all words together are one of them.
func (w Words) Match(texts ...string) bool {
	for _, word := range w {
		if !slices.ContainsFunc(texts, word.matches) {
			return len(w) > 1 && slices.ContainsFunc(texts, w.spell)
		}
	}
	return true
}

// Count returns the number of words that match one of the texts.
func (w Words) Count(texts ...string) (n int) {
	for _, word := range w {
		if slices.ContainsFunc(texts, word.matches) {
			n++
		}
	}
	return n
}

// spell reports whether the words are a text that was pasted whole, such as the pair "os=Ubuntu 22.04".
func (w Words) spell(text string) bool {
	for _, word := range w {
		rest, found := strings.CutPrefix(strings.ToLower(text), word.typed)
		if !found {
			return false
		}
		text = strings.TrimSpace(rest)
	}
	return text == ""
}

func (w Word) matches(text string) bool {
	text = strings.ToLower(text)
	if w.spaced != "" && standsAlone(w.spaced, text) { // pasted from an output such as gRPC's "code = Unavailable"
		return true
	}
	if w.isPhrase {
		return hasPhrase(text, w.Text)
	}
	if !w.Whole {
		return strings.Contains(text, w.Text)
	}
	_, value, _ := strings.Cut(text, "=") // "r1" finds rack=r1
	if w.Text == text || w.Text == value {
		return true
	}
	isOnlyPair := strings.Count(text, "=") == 1 && strings.HasPrefix(text, w.typed)
	if isOnlyPair { // its value goes on to the end of the text
		return w.typed == text
	}
	return standsAlone(w.typed, text) // as in JSON, a URL or a tag with several pairs
}

// hasPhrase reports whether a phrase occurs in a text without cutting a word or a pair.
func hasPhrase(text, phrase string) bool {
	isOnlyPair := strings.Count(text, "=") == 1 && strings.Contains(phrase, "=") && strings.HasPrefix(text, phrase)
	if isOnlyPair { // its value goes on to the end of the text
		return text == phrase
	}
	for from := 0; ; from++ {
		i := strings.Index(text[from:], phrase)
		if i < 0 {
			return false
		}
		from += i
		if !cutsWord(text, from) && !cutsWord(text, from+len(phrase)) {
			return true
		}
	}
}

// cutsWord reports whether a position of a text lies within a word. A dot or hyphen belongs to a word only between its
// letters or digits, as in 22.04, and not at the end of a sentence.
func cutsWord(text string, position int) bool {
	const joiners = "-_."
	isAlphanumeric := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	before, _ := utf8.DecodeLastRuneInString(strings.TrimRight(text[:position], joiners))
	after, _ := utf8.DecodeRuneInString(strings.TrimLeft(text[position:], joiners))
	return isAlphanumeric(before) && isAlphanumeric(after)
}

// standsAlone reports whether a word occurs in a text other than as a part of a longer name or value.
func standsAlone(word, text string) bool {
	continues := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("-_./", r) }
	key, _, _ := strings.Cut(word, "=")
	hasOwnStart := strings.ContainsAny(key, "?&,;") // as in health?full=1, whose key is whole
	for from := 0; ; from++ {
		i := strings.Index(text[from:], word)
		if i < 0 {
			return false
		}
		from += i
		before, _ := utf8.DecodeLastRuneInString(strings.TrimRight(text[:from], "-")) // a flag is a pair too
		after, _ := utf8.DecodeRuneInString(text[from+len(word):])
		startsWhole := hasOwnStart || !continues(before)
		if startsWhole && !continues(after) {
			return true
		}
	}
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
