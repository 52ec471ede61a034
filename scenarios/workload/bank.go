package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var bankClientsGroup = Group{
	Key: spec.BankClients, Nodes: "t", Most: 2,
	Does: "transfer money between accounts, with transactions",
}

const (
	accountsPerBank = 3 // transfers stay within a bank
	banks           = 4
	transferEvery   = 250 * time.Millisecond
)

// bank is the workload of clients that transfer money with transactions.
type bank struct {
	*base.Env
	base.NoResults
	nodes        []*sim.Node
	transactions []linearizability.Txn
}

func newBank(s *base.Env) Workload {
	return &bank{Env: s, nodes: s.AddGroup(bankClientsGroup)}
}

// Start implements Workload.
func (b *bank) Start() []*sim.Node {
	if len(b.nodes) > 0 {
		b.transactions = []linearizability.Txn{}
	}
	return b.StartClients(b.nodes, spec.FirstBankClient, func(ctx context.Context, c *base.Client) {
		c.Repeat(ctx, transferEvery, b.newBankClient(c).iterate)
	})
}

// Report implements Workload.
func (b *bank) Report(r *verdict.Result) { r.Transactions = b.transactions }

// bankClient transfers money between the accounts of a bank. An account without an entry is empty,
// and a balance may be negative: the sum of a bank's accounts is always 0.
type bankClient struct {
	*base.Client
	bank  *bank
	known map[string]account // each account as last read, by key
}

func (b *bank) newBankClient(c *base.Client) *bankClient {
	return &bankClient{Client: c, bank: b, known: map[string]account{}}
}

// account is the content of an account's KV entry. The stored value also names the transfer, to make it unique.
type account struct {
	balance int
	index   uint64 // ModifyIndex, or 0 if there is no entry
}

// bankAccounts returns the keys of a bank, in random order.
func bankAccounts(bank int, rng *rand.Rand) []string {
	keys := make([]string, accountsPerBank)
	for i := range keys {
		keys[i] = fmt.Sprintf("bank%d/%c", bank, 'a'+i)
	}
	rng.Shuffle(accountsPerBank, func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	return keys
}

// iterate reads a bank and, unless that fails, transfers money. If it has read the bank before, one time in four it
// reuses that read, which may be stale.
func (bc *bankClient) iterate(ctx context.Context) {
	keys := bankAccounts(bc.Rand.IntN(banks), bc.Rand)
	_, seen := bc.known[keys[0]]
	if !seen || bc.Rand.IntN(4) > 0 {
		if !bc.readAccounts(ctx, keys) {
			return
		}
	}
	bc.transact(ctx, bc.transfer(keys))
}

// readAccounts reads a bank's accounts in one transaction, checks their sum, and reports whether the read succeeded.
func (bc *bankClient) readAccounts(ctx context.Context, keys []string) bool {
	var steps []linearizability.Step
	for _, key := range keys {
		steps = append(steps, linearizability.Step{Verb: linearizability.StepGetOrEmpty, Key: key})
	}
	o := bc.transact(ctx, steps)
	if o.Outcome != linearizability.OK || !o.Done {
		return false
	}
	bc.checkSum(o.Steps)
	return true
}

// checkSum records the accounts of a bank, and checks that their sum is 0.
func (bc *bankClient) checkSum(steps []linearizability.Step) {
	sum := 0
	for _, s := range steps {
		a := account{balance: balance(s.Seen), index: s.SeenAt}
		bc.known[s.Key] = a
		sum += a.balance
	}
	if sum != 0 {
		invariant.SumOfAccounts.Violate(bc.World, "%s read a sum of %d, want 0: %v", bc.Name, sum, steps)
	}
}

// balance parses the value of an entry; "" is an empty account.
func balance(text string) int {
	digits, _, _ := strings.Cut(text, " ")
	n, _ := strconv.Atoi(digits)
	return n
}

// transfer returns the steps of a transfer from the first account to the second; the third is only
// read or checked. The preconditions vary at random, to exercise the different verbs.
func (bc *bankClient) transfer(keys []string) []linearizability.Step {
	bc.Writes++
	amount := 1 + bc.Rand.IntN(3)
	from := bc.put(keys[0], bc.known[keys[0]].balance-amount)
	to := bc.put(keys[1], bc.known[keys[1]].balance+amount)
	third := linearizability.Step{Verb: linearizability.StepGetOrEmpty, Key: keys[2]}
	if a := bc.known[keys[2]]; bc.Rand.IntN(3) == 0 {
		third.Verb = linearizability.StepCheckIndex
		third.Index = a.index
		if a.index == 0 {
			third.Verb = linearizability.StepCheckNotExists
		}
	}
	return append(append(from, to...), third)
}

// put returns the steps that replace the known balance of an account.
func (bc *bankClient) put(key string, balance int) []linearizability.Step {
	old := bc.known[key]
	write := linearizability.Step{Verb: linearizability.StepSet, Key: key,
		Value: fmt.Sprintf("%d %s-%d", balance, bc.Name, bc.Writes)}
	if balance == 0 {
		write = linearizability.Step{Verb: linearizability.StepDelete, Key: key}
	}
	switch {
	case old.index == 0:
		return []linearizability.Step{{Verb: linearizability.StepCheckNotExists, Key: key}, write}
	case bc.Rand.IntN(2) == 0:
		return []linearizability.Step{{Verb: linearizability.StepCheckIndex, Key: key, Index: old.index}, write}
	case balance == 0:
		// A delete-cas of a missing entry succeeds, so the transaction also reads the entry.
		return []linearizability.Step{
			{Verb: linearizability.StepGet, Key: key},
			{Verb: linearizability.StepDeleteCAS, Key: key, Index: old.index},
		}
	}
	write.Verb = linearizability.StepCAS
	write.Index = old.index
	return []linearizability.Step{write}
}

// transact executes a transaction and adds it to the history.
func (bc *bankClient) transact(ctx context.Context, steps []linearizability.Step) linearizability.Txn {
	agent := bc.Endpoints[bc.Current]
	o := linearizability.Txn{ID: bc.NewID(), Client: bc.Number, Steps: steps, Call: bc.World.Now()}
	bc.World.Recordf(trace.Op, bc.Name, agent, "txn %v", steps)
	ctx, cancel := context.WithTimeout(ctx, bc.Timeout())
	err := bc.send(ctx, &o)
	cancel()
	o.Return = bc.World.Now()
	o.Outcome = base.Outcome(err)
	if err != nil {
		o.Error = err.Error()
		bc.Switch()
	}
	bc.World.Recordf(trace.Op, bc.Name, agent, "txn returns %s done=%t %v %s", o.Outcome, o.Done, o.Steps, o.Error)
	bc.bank.transactions = append(bc.bank.transactions, o)
	return o
}

// send sends a transaction and fills in the response.
func (bc *bankClient) send(ctx context.Context, o *linearizability.Txn) error {
	var ops api.TxnOps
	for _, s := range o.Steps {
		ops = append(ops, &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVOp(s.Verb), Key: s.Key, Value: []byte(s.Value),
			Index: s.Index}})
	}
	// The consistency mode matters only for transactions without writes.
	done, resp, _, err := bc.API().Txn().Txn(ops, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	if err != nil {
		return err
	}
	o.Done = done
	if !done {
		if len(resp.Errors) == 0 {
			return bc.invalidResponse("the transaction was rolled back, but the response lists no error")
		}
		return nil
	}
	o.Steps = slices.Clone(o.Steps)
	results := resp.Results
	for i := range o.Steps {
		s := &o.Steps[i]
		if s.Verb == linearizability.StepDelete || s.Verb == linearizability.StepDeleteCAS ||
			s.Verb == linearizability.StepCheckNotExists {
			continue // no result
		}
		if len(results) == 0 || results[0].KV == nil || results[0].KV.Key != s.Key {
			return bc.invalidResponse("the response has no result for step %d, %s %s", i, s.Verb, s.Key)
		}
		found := results[0].KV
		results = results[1:]
		s.SeenAt = found.ModifyIndex
		if s.Verb == linearizability.StepGet || s.Verb == linearizability.StepGetOrEmpty {
			s.Found = found.ModifyIndex != 0
			s.Seen = string(found.Value)
		}
	}
	return nil
}

// invalidResponse reports a response that does not match its transaction, and returns the error.
func (bc *bankClient) invalidResponse(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	invariant.TransactionResponses.Violate(bc.World, "%s: %v", bc.Name, err)
	return err
}

// readAll reads all banks once more at the end, to reveal lost transfers.
func (b *bank) readAll(ctx context.Context, c *base.Client) error {
	if len(b.nodes) == 0 {
		return nil
	}
	bc := b.newBankClient(c)
	for bank := range banks {
		keys := bankAccounts(bank, c.Rand)
		read := false
		for try := 0; try < readTries && !read; try++ {
			if read = bc.readAccounts(ctx, keys); !read {
				time.Sleep(readPause)
			}
		}
		if !read {
			return fmt.Errorf("bank %d cannot be read", bank)
		}
	}
	return nil
}
