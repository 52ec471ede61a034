//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// etcd is used by its gRPC API. It has neither services nor DNS: as in etcd's own naming package, an
// instance is a key with a lease, and a query reads all keys of the service.
type etcd struct{ program string }

// Ports of a server.
const (
	portClient = iota
	portPeer
)

func (etcd) name() string { return "etcd" }

func (e etcd) version(ctx context.Context) (string, error) {
	if _, err := exec.LookPath(e.program); err != nil {
		return "", fmt.Errorf("%w: install Debian's package etcd-server, or name the program by ETCD", err)
	}
	return firstLine(ctx, e.program, "--version")
}

func (e etcd) command(cluster []server, i int) []string {
	var peers []string
	for _, s := range cluster {
		peers = append(peers, s.name+"=http://"+s.at(portPeer))
	}
	s := cluster[i]
	forClients, forPeers := "http://"+s.at(portClient), "http://"+s.at(portPeer)
	return []string{
		e.program, "--name", s.name, "--data-dir", s.dir, "--logger", "zap", "--log-level", "error",
		"--listen-client-urls", forClients, "--advertise-client-urls", forClients,
		"--listen-peer-urls", forPeers, "--initial-advertise-peer-urls", forPeers,
		"--initial-cluster", strings.Join(peers, ","),
	}
}

func (etcd) connect(to server) (client, error) {
	conn, err := grpc.NewClient(to.at(portClient), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return client{}, err
	}
	kv, leases := etcdserverpb.NewKVClient(conn), etcdserverpb.NewLeaseClient(conn)
	key := func(n int) []byte { return fmt.Appendf(nil, "key-%d", n%keys) }
	read := func(stale bool) request {
		return func(ctx context.Context, n int) error {
			response, err := kv.Range(ctx, &etcdserverpb.RangeRequest{Key: key(n), Serializable: stale})
			if err == nil && len(response.Kvs) != 1 {
				err = fmt.Errorf("%s: %d values", key(n), len(response.Kvs))
			}
			return err
		}
	}
	value := bytes.Repeat([]byte("v"), valueSize)
	return client{
		requests: map[operation]request{
			kvWrite: func(ctx context.Context, n int) error {
				_, err := kv.Put(ctx, &etcdserverpb.PutRequest{Key: key(n), Value: value})
				return err
			},
			kvStale:      read(true),
			kvConsistent: read(false),
			serviceQuery: func(ctx context.Context, n int) error {
				// The end of the range is the next name after all that begin with the prefix.
				from, to := fmt.Appendf(nil, "service-%d/", n%services), fmt.Appendf(nil, "service-%d0", n%services)
				response, err := kv.Range(ctx, &etcdserverpb.RangeRequest{Key: from, RangeEnd: to})
				if err == nil && len(response.Kvs) != instances {
					err = fmt.Errorf("%d instances instead of %d", len(response.Kvs), instances)
				}
				return err
			},
			registration: func(ctx context.Context, n int) error {
				lease, err := leases.LeaseGrant(ctx, &etcdserverpb.LeaseGrantRequest{TTL: 600})
				if err != nil {
					return err
				}
				_, err = kv.Put(ctx, &etcdserverpb.PutRequest{
					Key:   fmt.Appendf(nil, "service-%d/%d", n/instances%services, n%instances),
					Value: fmt.Appendf(nil, `{"Addr":"10.0.0.%d:%d","Metadata":{"version":"1.2.3"}}`, n%instances+1, port(n)),
					Lease: lease.ID,
				})
				return err
			},
		},
		close: conn.Close,
	}, nil
}
