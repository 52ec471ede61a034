// Command cycle writes the page of a run with two findings of transactions to the file that its argument names.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"tribune/page"
	"tribune/sim/trace"
)

func main() {
	run := page.Run{
		Role:  func(string) string { return "client" },
		Facts: page.Facts{Scenario: "transactions", Virtual: int64(30 * time.Second)},
		Verdicts: []page.Verdict{{Check: "the system", Expected: "holds", Got: "violated", Findings: []page.Finding{
			{Kind: "write skew", Text: "no order", At: int64(20 * time.Second), Ops: []int{0, 1, 2, 3}, Cycle: []string{
				"A read that a did not exist, and B created it",
				"B read b=<i>1</i>, and C deleted it",
				"C read that c did not exist, and A created it",
			}},
			{Kind: "lost update", Text: "both changed d", At: int64(time.Second), Ops: []int{4, 5}, Cycle: []string{"A missed B", "B missed A"}},
		}}},
	}
	var recording bytes.Buffer
	events := trace.NewRecording(&recording, 0)
	for id, steps := range []string{
		"get a=(nothing); put c=1", "get b=<i>1</i>; put a=1", "get c=(nothing); get b=<i>1</i>; delete b", "put b=<i>1</i>",
		"get d=(nothing); put d=1", "get d=(nothing); put d=2",
	} {
		client, call := fmt.Sprint("client", id+1), time.Duration(20-id)*time.Second
		events.Record(trace.Event{Node: client, Kind: trace.Life, Text: "start 1"})
		run.Ops = append(run.Ops, page.Op{
			ID: id, Client: client, Kind: "txn", Outcome: page.Done, Call: call, Return: call + 3*time.Second, What: steps,
		})
	}
	flushErr := events.Flush()
	data, err := page.Build(run, &recording)
	if err := errors.Join(flushErr, err); err != nil {
		log.Fatal(err)
	}
	var document bytes.Buffer
	if err := errors.Join(page.Write(&document, data), os.WriteFile(os.Args[1], document.Bytes(), 0o644)); err != nil {
		log.Fatal(err)
	}
}
