//go:build linux

package main

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// etcd is accessed through its gRPC API. It has neither services nor DNS: as in etcd's own naming package, an
// instance is a key with a lease, and a query reads all keys of the service.
type etcd struct{ program string }

// Indexes into server.ports.
const (
	portClient = iota
	portPeer
)

func (etcd) name() string { return etcdName }

func isEtcd(sys system) bool { return sys.name() == etcdName }

func openEtcd(ctx context.Context, _, path string) (system, string, error) {
	lines, err := outputLines(ctx, path, "--version")
	return etcd{program: path}, lines[0], err
}

func (e etcd) command(cluster []server, i int) []string {
	var peers []string
	for _, s := range cluster {
		peers = append(peers, s.name+"=http://"+s.addr(portPeer))
	}
	s := cluster[i]
	clientURL, peerURL := "http://"+s.addr(portClient), "http://"+s.addr(portPeer)
	return []string{
		e.program, "--name", s.name, "--data-dir", s.dir, "--logger", "zap", "--log-level", "error",
		"--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
		"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL,
		"--initial-cluster", strings.Join(peers, ","),
	}
}

func (etcd) connect(srv server) (client, error) {
	conn, err := grpc.NewClient(srv.addr(portClient), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return client{}, err
	}
	return client{requests: etcdAPI{conn}.requests(), close: conn.Close, shareable: true}, nil
}

// requests returns the operations that etcd supports.
func (api etcdAPI) requests() map[operation]request {
	key := func(n int) []byte { return fmt.Appendf(nil, "key-%d", n%keys) }
	read := func(stale bool) request {
		return func(ctx context.Context, n int) error {
			found, err := api.count(ctx, key(n), nil, stale)
			if err == nil && found != 1 {
				err = fmt.Errorf("%s: got %d values, want 1", key(n), found)
			}
			return err
		}
	}
	return map[operation]request{
		leadership: func(ctx context.Context, _ int) error { return api.checkLeader(ctx) },
		kvWrite: func(ctx context.Context, n int) error {
			return api.put(ctx, key(n), value(n), 0)
		},
		kvStale:      read(true),
		kvConsistent: read(false),
		serviceQuery: func(ctx context.Context, n int) error {
			// '0' follows '/', so the range covers exactly the keys with the prefix.
			from, to := fmt.Appendf(nil, "service-%d/", n%services), fmt.Appendf(nil, "service-%d0", n%services)
			found, err := api.count(ctx, from, to, false)
			if err == nil && found != instances {
				err = fmt.Errorf("got %d instances, want %d", found, instances)
			}
			return err
		},
		registration: func(ctx context.Context, n int) error {
			lease, err := api.grant(ctx, 600)
			if err != nil {
				return err
			}
			return api.put(ctx, fmt.Appendf(nil, "service-%d/%d", n/instances%services, n%instances),
				fmt.Appendf(nil, `{"Addr":"10.0.0.%d:%d","Metadata":{"version":"1.2.3"}}`, n%instances+1, instancePort(n)), lease)
		},
	}
}
