package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"tribune/cmd/internal/campaignflags"
	"tribune/sim/explore/worker"
)

// store is a campaign in JetStream:
//
//	stream simctl_NAME_tasks     simctl.NAME.tasks.case.NUMBER   no payload; a work queue
//	                             simctl.NAME.tasks.shrink.ID     a finding
//	stream simctl_NAME_results   simctl.NAME.results             a result; a work queue
//	stream simctl_NAME_corpus    simctl.NAME.corpus              a corpusEntry
//	bucket simctl_NAME           plan, state, finding.ID
//
// Workers write only results. The method open sets the handles, so it must not run concurrently with other methods.
type store struct {
	conn *nats.Conn
	js   jetstream.JetStream
	name string

	bucket                  jetstream.KeyValue
	tasks, corpus           jetstream.Stream
	cases, shrinks, results jetstream.Consumer
}

// Keys of the bucket.
const (
	planKey    = "plan"
	stateKey   = "state"
	findingKey = "finding." // followed by the finding's ID
)

func (s *store) bucketName() string           { return "simctl_" + s.name }
func (s *store) stream(suffix string) string  { return "simctl_" + s.name + "_" + suffix }
func (s *store) subject(suffix string) string { return "simctl." + s.name + "." + suffix }

// clone returns an unopened store that uses the same connection.
func (s *store) clone() *store { return &store{conn: s.conn, js: s.js, name: s.name} }

// consumers returns the campaign's consumers, each with the field for its handle.
func (s *store) consumers() []consumer {
	return []consumer{
		{&s.cases, "cases", s.stream("tasks"), s.subject("tasks.case.*")},
		{&s.shrinks, "shrinks", s.stream("tasks"), s.subject("tasks.shrink.*")},
		{&s.results, "coordinator", s.stream("results"), s.subject("results")},
	}
}

type consumer struct {
	handle               *jetstream.Consumer
	name, stream, filter string
}

// create creates the campaign's missing streams, consumers and bucket. If replicas is 0, it chooses a default.
func (s *store) create(ctx context.Context, replicas int) error {
	if !s.conn.IsConnected() { // the cluster's name, needed below, would be unknown
		return nats.ErrDisconnected
	}
	if replicas == 0 {
		if replicas = 1; s.conn.ConnectedClusterName() != "" {
			replicas = 3
		}
	}
	for _, c := range []jetstream.StreamConfig{
		{Name: s.stream("tasks"), Subjects: []string{s.subject("tasks.>")}, Retention: jetstream.WorkQueuePolicy},
		{Name: s.stream("results"), Subjects: []string{s.subject("results")}, Retention: jetstream.WorkQueuePolicy},
		{Name: s.stream("corpus"), Subjects: []string{s.subject("corpus")}, AllowDirect: true},
	} {
		_, err := s.js.Stream(ctx, c.Name)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			c.Replicas = replicas
			_, err = s.js.CreateStream(ctx, c)
		}
		if err != nil {
			return fmt.Errorf("create the JetStream stream %s: %w", c.Name, err)
		}
	}
	for _, c := range s.consumers() {
		_, err := s.js.Consumer(ctx, c.stream, c.name)
		if errors.Is(err, jetstream.ErrConsumerNotFound) {
			_, err = s.js.CreateConsumer(ctx, c.stream, jetstream.ConsumerConfig{
				Durable: c.name, FilterSubject: c.filter, AckPolicy: jetstream.AckExplicitPolicy,
				MaxAckPending: 2 * campaignflags.MaxOutstanding, MaxWaiting: 2 * campaignflags.MaxOutstanding,
			})
		}
		if err != nil {
			return fmt.Errorf("create the consumer %s of %s: %w", c.name, c.stream, err)
		}
	}
	_, err := s.js.KeyValue(ctx, s.bucketName())
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		_, err = s.js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: s.bucketName(), Replicas: replicas})
	}
	if err != nil {
		return fmt.Errorf("create the bucket %s: %w", s.bucketName(), err)
	}
	return nil
}

// open opens a campaign. See isAbsent for the error if there is none.
func (s *store) open(ctx context.Context) (err error) {
	if s.bucket, err = s.js.KeyValue(ctx, s.bucketName()); err != nil {
		return fmt.Errorf("open the JetStream bucket %s: %w", s.bucketName(), err)
	}
	if s.tasks, err = s.js.Stream(ctx, s.stream("tasks")); err != nil {
		return fmt.Errorf("open the tasks: %w", err)
	}
	if s.corpus, err = s.js.Stream(ctx, s.stream("corpus")); err != nil {
		return fmt.Errorf("open the corpus: %w", err)
	}
	for _, c := range s.consumers() {
		if *c.handle, err = s.js.Consumer(ctx, c.stream, c.name); err != nil {
			return fmt.Errorf("open the consumer %s: %w", c.name, err)
		}
	}
	return nil
}

// isAbsent reports whether an error of open means that there is no campaign. The bucket is created last.
func isAbsent(err error) bool { return errors.Is(err, jetstream.ErrBucketNotFound) }

// setLease sets the time after which a message without an acknowledgement is delivered again.
func (s *store) setLease(ctx context.Context, lease time.Duration) error {
	for _, c := range s.consumers() {
		if config := (*c.handle).CachedInfo().Config; config.AckWait != lease {
			config.AckWait = lease
			if _, err := s.js.UpdateConsumer(ctx, c.stream, config); err != nil {
				return fmt.Errorf("set the lease of %s: %w", c.name, err)
			}
		}
	}
	return nil
}

// get reads a record from the bucket; the revision is 0 if there is none. A replica may return an old revision.
func get[R record](ctx context.Context, s *store, key string) (r R, revision uint64, err error) {
	e, err := s.bucket.Get(ctx, key)
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return r, 0, nil
	}
	if err != nil {
		return r, 0, fmt.Errorf("read the %s: %w", key, err)
	}
	r, err = decode[R](e.Value())
	return r, e.Revision(), err
}

func put[R record](ctx context.Context, s *store, key string, r R) error {
	if _, err := s.bucket.Put(ctx, key, encode(r)); err != nil {
		return fmt.Errorf("write the %s: %w", key, err)
	}
	return nil
}

// publish appends a record to the stream of the NATS subject s.subject(suffix).
func publish[R record](ctx context.Context, s *store, suffix string, r R) error {
	if _, err := s.js.Publish(ctx, s.subject(suffix), encode(r)); err != nil {
		return fmt.Errorf("publish to %s: %w", s.subject(suffix), err)
	}
	return nil
}

// readCorpus calls add for each corpus entry of an input after the sequence number *last, and advances *last.
// firstInput is state.FirstInput.
func (s *store) readCorpus(ctx context.Context, input, firstInput string, last *uint64, add func(worker.Entry) error) error {
	for {
		// With a NATS subject, GetMsg returns the next existing message, so it skips entries deleted by an operator.
		m, err := s.corpus.GetMsg(ctx, *last+1, jetstream.WithGetMsgSubject(s.subject("corpus")))
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the corpus: %w", err)
		}
		e, err := decode[corpusEntry](m.Data)
		if err == nil && cmp.Or(e.Input, firstInput) == input {
			err = add(e.Entry)
		}
		if err != nil {
			return err
		}
		*last = m.Sequence
	}
}

// task is a message for the work queue.
type task struct {
	subject string
	data    []byte
}

func (s *store) caseTask(number uint64) task {
	return task{subject: s.subject("tasks.case." + strconv.FormatUint(number, 10))}
}

func (s *store) shrinkTask(f finding) task {
	return task{s.subject("tasks.shrink." + f.id()), encode(f)}
}

// enqueue publishes tasks and waits until they are stored.
func (s *store) enqueue(ctx context.Context, tasks []task) error {
	for chunk := range slices.Chunk(tasks, 256) {
		var acks []jetstream.PubAckFuture
		for _, t := range chunk {
			ack, err := s.js.PublishAsync(t.subject, t.data)
			if err != nil {
				return fmt.Errorf("queue a task: %w", err)
			}
			acks = append(acks, ack)
		}
		for _, ack := range acks {
			select {
			case <-ack.Ok():
			case err := <-ack.Err():
				return fmt.Errorf("queue a task: %w", err)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}

// queued counts the unacknowledged tasks, by NATS subject.
func (s *store) queued(ctx context.Context) (map[string]uint64, error) {
	info, err := s.tasks.Info(ctx, jetstream.WithSubjectFilter(s.subject("tasks.>")))
	if err != nil {
		return nil, fmt.Errorf("list the tasks: %w", err)
	}
	return info.State.Subjects, nil
}

// fetch returns up to n messages of a consumer. With a wait of 0 it returns only those that are available now.
//
// It takes no context: after a cancellation, a message in flight would be redelivered only when its lease expires.
func fetch(c jetstream.Consumer, n int, wait time.Duration) (all []jetstream.Msg, err error) {
	var batch jetstream.MessageBatch
	if wait == 0 {
		batch, err = c.FetchNoWait(n)
	} else {
		batch, err = c.Fetch(n, jetstream.FetchMaxWait(wait))
	}
	if err == nil {
		for m := range batch.Messages() {
			all = append(all, m)
		}
		err = batch.Error()
	}
	if err != nil && len(all) == 0 {
		return nil, fmt.Errorf("fetch from the consumer %s: %w", c.CachedInfo().Name, err)
	}
	return all, nil
}
