package ui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/api/filter"
	"tribune/impl/fsm/overview"
	"tribune/internal/text"
)

// filterPattern distinguishes filter expressions from plain words. Field names begin with a capital, so
// "not in use" counts as plain words. The pattern also matches many invalid expressions, so that the user
// sees the filter parser's error. Since a text such as "timeout in Redis" looks the same, a list tries an invalid
// expression as words, and shows the error only if those match nothing.
var filterPattern = regexp.MustCompile(
	`[=!]=|\sin\s+[A-Z]|\b[A-Z]\S*\s+(not\s+)?(contains|matches)\s|\b[A-Z]\S*\s+is\s+(not\s+)?empty`)

// list is one page of a paginated list.
type list[Item any] struct {
	overview.Page[Item]
	FilterError    *filterError
	isFiltered     bool   // the search is a valid filter expression for this list
	First, Last    int    // 1-based positions of the first and last item on the page
	Previous, Next string // URLs, if there are such pages
}

// filterError says why a filter expression was rejected, and what it may select.
type filterError struct {
	Message   string
	Selectors []string
}

// unknownSelectorPattern matches the API's error about a selector.
var unknownSelectorPattern = regexp.MustCompile(`Selector "(.*)" is not valid`)

// newFilterError returns the error of a filter expression. For an unknown selector it suggests a valid one.
func newFilterError(err error, selectors []string) *filterError {
	match := unknownSelectorPattern.FindStringSubmatch(err.Error())
	if match == nil {
		return &filterError{err.Error(), selectors}
	}
	message, unknown := match[0], match[1]
	return &filterError{message + suggestSelector(unknown, selectors), selectors}
}

// suggestSelector is like text.DidYouMean, and also knows the selectors of /v1/catalog/service. Those are flat,
// as in ServiceTags, where the selectors of instances are nested, as in Service.Tags.
func suggestSelector(unknown string, selectors []string) string {
	if unknown == "ServiceName" && slices.Contains(selectors, "Service.Service") {
		return ` (did you mean "Service.Service"?)`
	}
	flatten := strings.NewReplacer(".KEY", "", ".FIELD", "", ".", "")
	for _, s := range selectors {
		if flatten.Replace(s) == unknown {
			return fmt.Sprintf(" (did you mean %q?)", s)
		}
	}
	return text.DidYouMean(unknown, selectors)
}

// looksLikeFilter reports whether a list first tries the search as a filter expression.
func (v *visit) looksLikeFilter() bool { return filterPattern.MatchString(v.Search) }

// Words returns the words of the search, or none if that is a filter expression.
func (v *visit) Words() overview.Words {
	if v.looksLikeFilter() && !v.foundAsWords {
		return nil
	}
	return overview.ParseWords(v.Search)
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
	if v.looksLikeFilter() {
		parameter = "filter"
	}
	var l list[Item]
	err := v.read(ctx, c.with(parameter, v.Search), &l.Page)
	l.isFiltered = v.looksLikeFilter() && err == nil
	if v.looksLikeFilter() && statusOf(err) == http.StatusBadRequest {
		filterErr := newFilterError(err, selectorsAt(path))
		if err = v.read(ctx, c.with("search", v.Search), &l.Page); err != nil || l.Total == 0 {
			return list[Item]{FilterError: filterErr}, nil
		}
		v.foundAsWords = true
	}
	l.paginate(v, size)
	return l, err
}

// selectorsAt returns the selectors of a list that the servers filter. The API's error, which is Consul's, names none.
func selectorsAt(path string) []string {
	switch path {
	case problemsPath:
		return filter.Selectors[api.HealthCheck]()
	case nodesPath:
		return filter.Selectors[api.Node]()
	case sessionsPath:
		return filter.Selectors[api.Session]()
	}
	return filter.Selectors[api.CheckServiceNode]()
}

// A listing describes how to search, order and show a list that the API returns whole.
type listing[Item any] struct {
	texts   func(Item) []string // what a plain-word search matches against
	compare func(a, b Item) int // equal items, or all if it is nil, keep the API's order
	shorten func(*Item)         // if set, it cuts an item down to what its row shows
}

// falseFirst compares two conditions for sorting.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// A pager picks the requested page from the items of a list as they arrive. It drops those that do not match the
// search, or that belong on a later page.
type pager[Item any] struct {
	listing[Item]
	visit     *visit
	offset    int
	size      int
	matches   func(Item) bool
	filterErr error // if set, matches reads the search as words

	total int    // matching items so far
	kept  []Item // includes the first offset+size of them, in the listing's order
}

func newPager[Item any](v *visit, size int, l listing[Item]) *pager[Item] {
	p := &pager[Item]{listing: l, visit: v, offset: v.offset(), size: size}
	if v.looksLikeFilter() {
		p.matches, p.filterErr = filterMatcher[Item](v.Search)
	}
	if p.matches == nil {
		p.matches = l.wordMatcher(overview.ParseWords(v.Search))
	}
	return p
}

// wordMatcher returns a function that reports whether an item matches the words of a search.
func (l listing[Item]) wordMatcher(words overview.Words) func(Item) bool {
	return func(item Item) bool { return len(words) == 0 || words.Match(overview.WithPairs(l.texts(item)...)...) }
}

// filterMatcher returns a function that reports whether an item matches a filter expression.
func filterMatcher[Item any](search string) (func(Item) bool, error) {
	keep, err := filter.By[Item](search)
	if err != nil {
		return nil, err
	}
	return func(item Item) bool {
		kept, _ := keep([]Item{item}) // it never fails
		return len(kept) > 0
	}, nil
}

func (p *pager[Item]) add(item Item) {
	if !p.matches(item) {
		return
	}
	p.total++
	p.kept = append(p.kept, item)
	if p.shorten != nil {
		p.shorten(&p.kept[len(p.kept)-1])
	}
	if len(p.kept)/2 >= p.offset+p.size { // not after each item, since it sorts
		p.dropLaterPages()
	}
}

func (p *pager[Item]) dropLaterPages() {
	if p.compare != nil {
		slices.SortStableFunc(p.kept, p.compare)
	}
	p.kept = p.kept[:min(p.offset+p.size, len(p.kept))]
}

// page returns the requested page, once all items have been added.
func (p *pager[Item]) page() list[Item] {
	if p.filterErr != nil {
		if p.total == 0 {
			return list[Item]{FilterError: newFilterError(p.filterErr, filter.Selectors[Item]())}
		}
		p.visit.foundAsWords = true
	}
	p.dropLaterPages()
	var l list[Item]
	l.isFiltered = p.visit.looksLikeFilter() && p.filterErr == nil
	l.Total = p.total
	l.Items = p.kept[min(p.offset, len(p.kept)):]
	l.paginate(p.visit, p.size)
	return l
}

// fetch returns the requested page of the list at an API path.
func (l listing[Item]) fetch(ctx context.Context, v *visit, path string) (list[Item], error) {
	p := newPager(v, rowsPerPage, l)
	err := v.get(ctx, path, nil, eachItem(p.add))
	return p.page(), err
}

// searchList returns the requested page of a list that is already in memory. A plain-word search
// matches against texts(item).
func searchList[Item any](v *visit, items []Item, size int, texts func(Item) []string) list[Item] {
	p := newPager(v, size, listing[Item]{texts: texts})
	for _, item := range items {
		p.add(item)
	}
	return p.page()
}
