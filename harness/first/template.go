package first

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"go/format"
	"strings"
	"text/template"
)

//go:embed test.go.tmpl
var testTemplate string

// Test returns the text of a test file for the program.
func (p Program) Test() ([]byte, error) {
	p.Workload = cmp.Or(p.Workload, Routes)
	if p.Workload == Redis {
		p.Port = cmp.Or(p.Port, "6379")
	}
	p.Port = cmp.Or(p.Port, "8080")
	data := struct {
		*Program
		Omitted     []Request
		DataPath    string
		HTTP        httpRequests
		Library     library
		UsesContext bool
		NoRoutes    bool
	}{Program: &p, DataPath: p.dataPath(), HTTP: p.httpRequests(), Library: p.library, NoRoutes: len(p.Requests) == 0,
		UsesContext: strings.Contains(fmt.Sprint(p.library), "context.Background")}
	p.Requests, data.Omitted = p.splitRequests()
	if len(p.Requests) == 0 {
		p.Requests = []Request{{"GET", "/"}}
	}
	t, err := template.New("test").Parse(testTemplate)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, data); err != nil {
		return nil, err
	}
	return format.Source(b.Bytes())
}
