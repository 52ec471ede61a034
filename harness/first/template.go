package first

import (
	"bytes"
	"cmp"
	_ "embed"
	"go/format"
	"text/template"
)

//go:embed test.go.tmpl
var testTemplate string

// Test returns the text of a test file for the program.
func (p Program) Test() ([]byte, error) {
	p.Port = cmp.Or(p.Port, "8080")
	data := struct {
		*Program
		Omitted  []Request
		DataPath string
	}{Program: &p, DataPath: p.dataPath()}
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
