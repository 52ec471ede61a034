package isolation_test

import (
	"fmt"
	"log"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// Two doctors each see that the other is on call, and sign off.
func ExampleCheck() {
	signOff := func(id int, self, other string) isolation.Txn {
		return isolation.Txn{
			ID: id, Client: id, Call: time.Second, Return: 2 * time.Second, Outcome: linearizability.OK,
			Steps: []isolation.Step{
				{Action: isolation.Get, Key: other}, // it finds nothing
				{Action: isolation.Put, Key: self, Value: "off"},
			},
		}
	}
	history := []isolation.Txn{signOff(1, "alice", "bob"), signOff(2, "bob", "alice")}

	for _, level := range []isolation.Level{isolation.SnapshotIsolation, isolation.Serializable} {
		result, err := isolation.Check(history, isolation.Rules{Level: level})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(result.Verdict)
		for _, a := range result.Anomalies {
			fmt.Printf("%s: %s\n", a.Kind, a.Text)
		}
	}
	// Output:
	// holds
	// violated
	// write skew: no order of these 2 transactions explains what the clients saw.
	//   A must come before B, since A read that bob did not exist, and B created it.
	//   B must come before A, since B read that alice did not exist, and A created it.
	//   Adya calls this G2-item. Snapshot isolation allows such a cycle.
	//   A: client 1, 1.000000 s to 2.000000 s: get bob=(nothing); put alice=off; committed
	//   B: client 2, 1.000000 s to 2.000000 s: get alice=(nothing); put bob=off; committed
}
