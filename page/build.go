package page

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"tribune/sim/trace"
)

// maxDiagramBytes is the maximum size of porcupine's visualization that is embedded in the page.
const maxDiagramBytes = 3 << 20

// maxOps is the maximum number of operations in the page, not counting those that findings refer to.
const maxOps = 50_000

// builder computes the data of a page.
type builder struct {
	run   Run
	data  Data
	nodes map[string]int
	texts map[string]int

	tables eventTables
	rows   map[int]int // row in Data.Ops by operation ID
}

// PictureFile is the name of the file, in the page's directory, that holds porcupine's visualization if it is too
// large to embed. The caller must write that file, or clear Data.PictureFile.
const PictureFile = "linearizability.html"

// Build computes the data of a page from a run and its trace, in the format of trace.NewReader.
func Build(r Run, traceFile io.Reader) (Data, error) {
	b := &builder{run: r, nodes: map[string]int{}, texts: map[string]int{}}
	b.data = Data{
		Version: Version, Run: r.Facts, Nodes: []Node{}, Faults: []Fault{}, Reigns: []RoleInterval{}, Texts: []string{},
		Died: r.Died, Settings: r.Settings, Plan: r.Plan, Steps: r.Steps, Replay: append([]Command{}, r.Replay...),
		Likelihood: likelihoodOf(r.Likelihood), Measures: r.Measures, Notes: r.Notes, Tour: r.Tour,
		Warnings: r.Warnings, Remarks: r.Remarks,
	}
	if err := b.read(traceFile); err != nil {
		return Data{}, err
	}
	b.data.Ops = b.ops()
	b.data.Verdicts = b.verdicts()
	for _, f := range r.Faults {
		until := int64(f.Until)
		until = cmp.Or(until, r.Facts.Virtual)
		var sides [][]int
		for _, side := range f.Sides {
			sides = append(sides, b.indexesOf(side))
		}
		b.data.Faults = append(b.data.Faults, Fault{
			From:  int64(f.At),
			Until: until,
			Kind:  f.Kind,
			Class: f.Class,
			Text:  f.Text,
			Nodes: b.indexesOf(f.Nodes),
			Sides: sides,
		})
	}
	for _, l := range r.Reigns {
		b.data.Reigns = append(b.data.Reigns, RoleInterval{
			Node:  b.node(l.Node),
			From:  int64(l.At),
			Until: int64(max(l.Until, l.At)),
			Term:  l.Term,
			Role:  l.Role,
		})
	}
	b.sample()
	if len(r.Picture) > maxDiagramBytes {
		b.data.PictureFile = PictureFile
	} else {
		b.data.Picture = r.Picture
	}
	return b.data, nil
}

// text returns the index of a text in Data.Texts, and adds it if necessary. It returns -1 for "".
func (b *builder) text(s string) int64 {
	if s == "" {
		return -1
	}
	i, ok := b.texts[s]
	if !ok {
		i = len(b.data.Texts)
		b.texts[s] = i
		b.data.Texts = append(b.data.Texts, s)
	}
	return int64(i)
}

// node returns the index of a node in Data.Nodes; -1 if it is not there, as for events of the world.
func (b *builder) node(name string) int {
	if i, ok := b.nodes[name]; ok {
		return i
	}
	return -1
}

func (b *builder) indexesOf(names []string) []int {
	indexes := []int{}
	for _, name := range names {
		if i := b.node(name); i >= 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// sortLanes fills in Data.Nodes, the lanes of the timeline, in display order: by group, then servers, client agents,
// clients and all others, with s2 before s10.
func (b *builder) sortLanes(seen map[string]bool) {
	rank := map[string]int{"server": 0, "agent": 1, "client": 2, "other": 3}
	for name := range seen {
		n := Node{Name: name, Role: b.run.Role(name)}
		if b.run.Group != nil {
			n.Group = b.run.Group(name)
		}
		b.data.Nodes = append(b.data.Nodes, n)
	}
	slices.SortFunc(b.data.Nodes, func(x, y Node) int {
		px, nx := splitNumericSuffix(x.Name)
		py, ny := splitNumericSuffix(y.Name)
		return cmp.Or(cmp.Compare(x.Group, y.Group), cmp.Compare(rank[x.Role], rank[y.Role]), cmp.Compare(px, py),
			cmp.Compare(nx, ny), cmp.Compare(x.Name, y.Name))
	})
	for i, n := range b.data.Nodes {
		b.nodes[n.Name] = i
	}
}

// splitNumericSuffix splits a name such as c12 into its prefix and number.
func splitNumericSuffix(name string) (string, int) {
	prefix := strings.TrimRight(name, "0123456789")
	n, _ := strconv.Atoi(name[len(prefix):]) // 0 if there is none
	return prefix, n
}

// read reads the trace, and derives the nodes, their states and their clocks from it.
func (b *builder) read(traceFile io.Reader) error {
	seen := map[string]bool{}
	for _, o := range b.run.Ops {
		seen[o.Client] = true
	}
	r := trace.NewReader(traceFile)
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if e.Kind == trace.Life {
			seen[e.Node] = true
		}
		b.tables.add(e)
	}
	b.sortLanes(seen)
	b.data.Lives = b.stateIntervals()
	b.data.Clocks = b.clocks()
	return nil
}

// ops returns the table of operations. If there are too many, it keeps all operations named by
// findings, and an evenly spaced sample of the rest.
func (b *builder) ops() Table {
	t := Table{Columns: opColumns(), Rows: [][]int64{}}
	inFinding := map[int]bool{}
	for _, v := range b.run.Verdicts {
		for _, f := range v.Findings {
			for _, id := range f.Ops {
				inFinding[id] = true
			}
		}
	}
	step := (len(b.run.Ops) + maxOps - 1) / maxOps
	b.rows = map[int]int{}
	for i, o := range b.run.Ops {
		if step <= 1 || i%step == 0 || inFinding[o.ID] {
			b.rows[o.ID] = len(t.Rows)
			t.Rows = append(t.Rows, b.op(o))
		}
	}
	b.data.Sample.Ops = len(b.run.Ops)
	return t
}

func (b *builder) op(o Op) []int64 {
	return []int64{
		int64(b.node(o.Client)), b.text(o.Kind), b.text(o.Key), b.text(o.Outcome), int64(o.Call), int64(o.Return - o.Call),
		int64(b.node(o.Server)), b.text(o.What), b.text(o.Answer), b.text(o.Error),
	}
}

// verdicts returns the run's verdicts, with the operation IDs in findings replaced by rows of Data.Ops.
func (b *builder) verdicts() []Verdict {
	all := append([]Verdict{}, b.run.Verdicts...)
	for i := range all {
		all[i].Findings = slices.Clone(all[i].Findings)
		for j, f := range all[i].Findings {
			var rows []int
			for _, id := range f.Ops {
				rows = append(rows, b.rows[id])
			}
			all[i].Findings[j].Ops = rows
		}
	}
	return all
}
