package server_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/host"
)

// consulStreamLayer opens raft connections in Consul's format.
type consulStreamLayer struct {
	net.Listener
	network host.Network
}

func (c consulStreamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := c.network.Dial(ctx, "tcp", string(to))
	if err != nil {
		return nil, err
	}
	if _, err := conn.Write([]byte{1}); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// TestEntriesOfConsulAreRefused: a new server has the address of a former Consul server, which the
// other Consul servers still contact.
func TestEntriesOfConsulAreRefused(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		s := w.start(1)
		network := w.machine(9).Stack()
		listener, err := network.Listen(w.Context(), "tcp", "10.0.0.9:8300")
		if err != nil {
			w.Fatal(err)
		}
		leader := raft.NewNetworkTransport(consulStreamLayer{listener, network}, 1, time.Second, io.Discard)
		entries := []*raft.Log{{Index: 1, Term: 2, Type: raft.LogCommand, Data: []byte{2, 0x80}}}
		var response raft.AppendEntriesResponse
		err = leader.AppendEntries("s1", raft.ServerAddress(addr(1).String()+":8300"), &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: 3, ID: []byte("consul"), Addr: []byte("10.0.0.9:8300")}, Term: 2,
			Entries: entries, LeaderCommitIndex: 1,
		}, &response)
		if err == nil || response.Success {
			w.Errorf("AppendEntries() = %+v, %v; want an error", response, err)
		}
		if status := s.Raft().Status(); status.Term != 0 || status.Last != 0 {
			w.Errorf("Status() has last index %d and term %d, want 0 and 0", status.Last, status.Term)
		}
		if err := leader.Close(); err != nil {
			w.Error(err)
		}
	})
}

// TestConsulGetsNoEntries: a Consul server takes over the address of a failed server.
func TestConsulGetsNoEntries(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		failed := w.follower()
		w.close(failed)
		listener, err := w.machine(failed).Stack().Listen(w.Context(), "tcp",
			addr(failed).String()+":8300")
		if err != nil {
			w.Fatal(err)
		}
		firstBytes := make(chan byte, 1000)
		go func() {
			defer close(firstBytes)
			for {
				c, err := listener.Accept()
				if err != nil {
					return
				}
				b := make([]byte, 1)
				if _, err := io.ReadFull(c, b); err == nil {
					firstBytes <- b[0]
				}
				_ = c.Close()
			}
		}()
		time.Sleep(20 * time.Second)
		w.mustPut(w.leader(), "a", "b")
		if err := listener.Close(); err != nil {
			w.Error(err)
		}
		connections := 0
		for b := range firstBytes {
			connections++
			if b == 1 {
				w.Fatal("a connection began with Consul's raft byte 1, want another byte")
			}
		}
		if connections == 0 {
			w.Error("got no connection to the failed server's address, want at least one")
		}
	})
}
