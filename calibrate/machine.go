//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"tribune/netmodel"
)

// Machine holds the overheads of the machine that runs the real agents, measured between the other
// measurements. The simulator samples from them.
type Machine struct {
	// Sync holds the durations of fsyncs after a small write.
	Sync []time.Duration
	// Message holds the one-way overhead of a message, in addition to the link: two network stacks, the
	// router, and waking and running both programs. It is half the duration of a request over a
	// link without delay.
	Message []time.Duration
}

// model returns a network model in which every link is l, plus the overhead of a message.
func (m Machine) model(l Link) netmodel.Model {
	link := l.model()
	if len(m.Message) > 0 {
		link.Latency = netmodel.Sum(link.Latency, netmodel.Empirical(m.Message))
	}
	return netmodel.Uniform{Called: "calibration", Each: link}
}

// sync returns the distribution of fsync durations, or nil (no delay) if there are no samples.
func (m Machine) sync() netmodel.Dist {
	if len(m.Sync) == 0 {
		return nil
	}
	return netmodel.Empirical(m.Sync)
}

// costMeter measures the overheads in a Machine.
type costMeter struct {
	file   *os.File // the file to sync
	offset int64    // file offset of the next write
	client http.Client
	costs  Machine
}

// logSize is the length of the file to sync. Like the raft log, it is allocated before it is
// written.
const logSize = 4 << 20

func newCostMeter(dir string) (*costMeter, error) {
	f, err := os.Create(filepath.Join(dir, "fsync"))
	if err != nil {
		return nil, err
	}
	if _, err := f.Write(make([]byte, logSize)); err != nil {
		return nil, err
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(directAddress)}}
	m := &costMeter{file: f, client: http.Client{Transport: &http.Transport{DialContext: dialer.DialContext}}}
	return m, f.Sync()
}

// measure measures one request to an agent and one fsync.
func (m *costMeter) measure(ctx context.Context, address string) error {
	started := time.Now()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet,
		"http://"+net.JoinHostPort(address, "8500")+"/v1/status/leader", nil)
	if err != nil {
		return err
	}
	response, err := m.client.Do(request)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, response.Body)
	if cerr := response.Body.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return err
	}
	m.costs.Message = append(m.costs.Message, time.Since(started)/2)
	const writeSize = 512 // typical size of a write to the raft log
	if _, err := m.file.WriteAt(make([]byte, writeSize), m.offset); err != nil {
		return err
	}
	m.offset = (m.offset + writeSize) % logSize
	started = time.Now()
	if err := m.file.Sync(); err != nil {
		return fmt.Errorf("measuring fsync: %w", err)
	}
	m.costs.Sync = append(m.costs.Sync, time.Since(started))
	return nil
}
