package main

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"tribune/harness"
	"tribune/linearizability"
)

// store adapts clientv3 to the workload of a store with revisions.
func store() harness.Store[*clientv3.Client] {
	return harness.Store[*clientv3.Client]{
		Connect: connect, Close: (*clientv3.Client).Close,
		Get: get, Put: put, Delete: remove, Txn: txn, Compact: compact, Watch: watch,
		RequestProgress: func(ctx context.Context, c *clientv3.Client) error { return c.RequestProgress(ctx) },
		Prefixes:        true, PastReads: true, LocalReads: true, MaxValueSize: 8 << 10,
	}
}

func connect(_ context.Context, c *harness.Client) (*clientv3.Client, error) {
	// The default logger prints pointers, which may differ between runs.
	return clientv3.New(clientv3.Config{Endpoints: []string{c.At + ":2379"}, Logger: zap.NewNop()})
}

func get(ctx context.Context, c *clientv3.Client, r harness.Read) ([]harness.Entry, int64, error) {
	options := []clientv3.OpOption{clientv3.WithRev(r.Revision)}
	if r.Prefix {
		options = append(options, clientv3.WithPrefix())
	}
	if r.Local {
		options = append(options, clientv3.WithSerializable())
	}
	response, err := c.Get(ctx, r.Key, options...)
	if err != nil {
		return nil, 0, convert(err)
	}
	return entries(response.Kvs), response.Header.Revision, nil
}

func put(ctx context.Context, c *clientv3.Client, key, value string) (int64, error) {
	response, err := c.Put(ctx, key, value)
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

func remove(ctx context.Context, c *clientv3.Client, key string) (bool, int64, error) {
	response, err := c.Delete(ctx, key)
	if err != nil {
		return false, 0, err
	}
	return response.Deleted > 0, response.Header.Revision, nil
}

func txn(ctx context.Context, c *clientv3.Client, t harness.Txn) (harness.TxnResult, error) {
	var conditions []clientv3.Cmp
	for _, condition := range t.If {
		conditions = append(conditions, clientv3.Compare(clientv3.ModRevision(condition.Key), "=", condition.Revision))
	}
	response, err := c.Txn(ctx).If(conditions...).Then(ops(t.Then)...).Else(ops(t.Else)...).Commit()
	if err != nil {
		return harness.TxnResult{}, convert(err)
	}
	result := harness.TxnResult{Succeeded: response.Succeeded, Revision: response.Header.Revision}
	for _, r := range response.Responses {
		result.Steps = append(result.Steps, harness.StepResult{
			Entries: entries(r.GetResponseRange().GetKvs()),
			Deleted: r.GetResponseDeleteRange().GetDeleted() > 0,
		})
	}
	return result, nil
}

func compact(ctx context.Context, c *clientv3.Client, revision int64) error {
	_, err := c.Compact(ctx, revision)
	return convert(err)
}

func watch(ctx context.Context, c *clientv3.Client, w harness.Watch, deliver func(harness.WatchResponse)) error {
	options := []clientv3.OpOption{clientv3.WithRev(w.Revision), clientv3.WithProgressNotify()}
	if w.Prefix {
		options = append(options, clientv3.WithPrefix())
	}
	for response := range c.Watch(ctx, w.Key, options...) {
		if err := response.Err(); err != nil {
			return convert(err)
		}
		var r harness.WatchResponse
		if response.IsProgressNotify() {
			r.Progress = response.Header.Revision
		}
		for _, e := range response.Events {
			r.Events = append(r.Events, harness.Event{Key: string(e.Kv.Key), Value: string(e.Kv.Value),
				Revision: e.Kv.ModRevision, Deleted: e.Type == clientv3.EventTypeDelete})
		}
		deliver(r)
	}
	return ctx.Err()
}

func ops(steps []harness.Step) (all []clientv3.Op) {
	for _, s := range steps {
		switch s.Kind {
		case linearizability.Get:
			all = append(all, clientv3.OpGet(s.Key, clientv3.WithRev(s.Revision)))
		case linearizability.Put:
			all = append(all, clientv3.OpPut(s.Key, s.Value))
		case linearizability.Delete:
			all = append(all, clientv3.OpDelete(s.Key))
		}
	}
	return all
}

func entries(kvs []*mvccpb.KeyValue) (all []harness.Entry) {
	for _, kv := range kvs {
		all = append(all, harness.Entry{Key: string(kv.Key), Value: string(kv.Value), Revision: kv.ModRevision})
	}
	return all
}

func convert(err error) error {
	if errors.Is(err, rpctypes.ErrCompacted) {
		return harness.ErrCompacted
	}
	return err
}
