package interleaving

import (
	_ "embed"
	"html/template"
	"io"
	"slices"

	"tribune/sim/detrt"
)

//go:embed page.html
var pageTemplate string

// WritePage writes a self-contained HTML page with a lane for each goroutine.
func (e *Explanation) WritePage(w io.Writer) error {
	const maxTurns, maxActions = 24, 8
	t, err := template.New("page").Funcs(template.FuncMap{"count": count}).Parse(pageTemplate)
	if err != nil {
		return err
	}
	type row struct {
		Turn
		Stopped []bool // by lane
	}
	page := struct {
		*Explanation
		Lanes []detrt.Goroutine
		Rows  []row
	}{Explanation: e}
	turns := e.excerpt(maxTurns, maxActions)
	for _, turn := range turns {
		if !slices.Contains(page.Lanes, turn.Goroutine) {
			page.Lanes = append(page.Lanes, turn.Goroutine)
		}
	}
	stopped := make([]bool, len(page.Lanes))
	for _, turn := range turns {
		page.Rows = append(page.Rows, row{turn, slices.Clone(stopped)})
		stopped[slices.Index(page.Lanes, turn.Goroutine)] = turn.Stop != nil
	}
	return t.Execute(w, page)
}
