package page

import (
	"embed"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"strings"
)

// sources are the source files of the page.
//
//go:embed browser
var sources embed.FS

// scripts lists the page's scripts. main.js starts the program, so it must come last.
func scripts() []string {
	return []string{
		"data.js", "view.js", "filter.js", "lanes.js", "theme.js", "draw.js", "ops.js", "messages.js", "details.js", "cycle.js",
		"summary.js", "likelihood.js", "measures.js", "controls.js", "scroll.js", "link.js", "main.js",
	}
}

// Write writes the page with its data.
func Write(w io.Writer, d Data) error {
	read := func(name string) (string, error) {
		b, err := sources.ReadFile("browser/" + name)
		return string(b), err
	}
	page, err := read("page.html")
	if err != nil {
		return err
	}
	style, err := read("style.css")
	if err != nil {
		return err
	}
	var program strings.Builder
	for _, name := range scripts() {
		text, err := read(name)
		if err != nil {
			return err
		}
		fmt.Fprintf(&program, "// %s\n%s\n", name, text)
	}
	// encoding/json escapes <, > and &, so that no string in the data can close the script element.
	data, err := json.Marshal(d)
	if err != nil {
		return err
	}
	title := html.EscapeString(fmt.Sprintf("%s, seed %d", d.Run.Scenario, d.Run.Seed))
	_, err = strings.NewReplacer("{{title}}", title, "{{style}}", style, "{{data}}", string(data), "{{program}}",
		program.String()).WriteString(w, page)
	return err
}
