package ui

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"

	"tribune/impl/filter"
	"tribune/impl/internal/overview"
)

// filterPattern distinguishes filter expressions from plain words. Field names begin with a capital, so
// "not in use" counts as plain words. The pattern also matches many invalid expressions, so that the user
// sees the filter parser's error.
var filterPattern = regexp.MustCompile(
	`[=!]=|\sin\s+[A-Z]|\b[A-Z]\S*\s+(not\s+)?(contains|matches)\s|\b[A-Z]\S*\s+is\s+(not\s+)?empty`)

// list is one page of a paginated list.
type list[Item any] struct {
	overview.Page[Item]
	FilterError    string // why the filter expression was rejected
	First, Last    int    // 1-based positions of the first and last item on the page
	Previous, Next string // URLs, if there are such pages
}

func (v *visit) offset() int {
	n, _ := strconv.ParseInt(v.request.URL.Query().Get("offset"), 10, 31) // 0 if it is not a number
	return max(int(n), 0)
}

func (l *list[Item]) paginate(v *visit, size int) {
	pageURL := func(offset int) string {
		query := v.request.URL.Query()
		query.Set("offset", strconv.Itoa(offset))
		return v.Path() + "?" + query.Encode()
	}
	offset := v.offset()
	l.First, l.Last = offset+1, offset+len(l.Items)
	if offset > 0 {
		l.Previous = pageURL(max(min(offset, l.Total)-size, 0))
	}
	if l.Last < l.Total {
		l.Next = pageURL(l.Last)
	}
}

// fetchList reads the requested page of a list that the servers search and paginate.
func fetchList[Item any](ctx context.Context, v *visit, path string, query url.Values, size int) (list[Item], error) {
	c := call{method: http.MethodGet, path: path, query: query}
	c = c.with("offset", strconv.Itoa(v.offset())).with("limit", strconv.Itoa(size))
	parameter := "search"
	if filterPattern.MatchString(v.Search) {
		parameter = "filter"
	}
	var l list[Item]
	err := v.read(ctx, c.with(parameter, v.Search), &l.Page)
	if parameter == "filter" && statusOf(err) == http.StatusBadRequest {
		return list[Item]{FilterError: err.Error()}, nil
	}
	l.paginate(v, size)
	return l, err
}

// searchList returns the requested page of a list that the API returns whole. A plain-word search
// matches against texts(item).
func searchList[Item any](v *visit, items []Item, size int, texts func(Item) []string) list[Item] {
	if filterPattern.MatchString(v.Search) {
		keep, err := filter.By[Item](v.Search)
		if err == nil {
			items, err = keep(items)
		}
		if err != nil {
			return list[Item]{FilterError: err.Error()}
		}
	} else {
		words := overview.ParseWords(v.Search)
		items = slices.DeleteFunc(slices.Clone(items), func(item Item) bool { return !words.Match(texts(item)...) })
	}
	var l list[Item]
	l.Total = len(items)
	items = items[min(v.offset(), len(items)):]
	l.Items = items[:min(size, len(items))]
	l.paginate(v, size)
	return l
}
