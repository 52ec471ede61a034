//go:build linux

package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// fakeConn is a connection that expects one request, and responds to it. The request and the
// response are hex dumps of the messages that go.etcd.io/etcd/api/v3 produces.
type fakeConn struct {
	grpc.ClientConnInterface
	method, request, response string
}

func (c fakeConn) Invoke(_ context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	sent, err := proto.Marshal(request.(proto.Message))
	if got := hex.EncodeToString(sent); err != nil || method != c.method || got != c.request {
		return fmt.Errorf("got %s %s, %v; want %s %s", method, got, err, c.method, c.request)
	}
	b, err := hex.DecodeString(c.response)
	if err != nil {
		return err
	}
	return proto.Unmarshal(b, response.(proto.Message))
}

func TestEtcdMessages(t *testing.T) {
	api := func(method, request, response string) etcdAPI {
		return etcdAPI{fakeConn{method: "/etcdserverpb." + method, request: request, response: response}}
	}
	n, err := api("KV/Range", "0a01611201623801", "0a040801180912040a02613112040a0261322002").
		count(t.Context(), []byte("a"), []byte("b"), true)
	if n != 2 || err != nil {
		t.Errorf("count() = %d, %v; want 2", n, err)
	}
	if err := api("KV/Put", "0a016112017618ac02", "0a0408011809").
		put(t.Context(), []byte("a"), []byte("v"), 300); err != nil {
		t.Errorf("put(a, v, lease 300) = %v, want nil", err)
	}
	lease, err := api("Lease/LeaseGrant", "08d804", "0a040801180910ac0218d804").grant(t.Context(), 600)
	if lease != 300 || err != nil {
		t.Errorf("grant() = %d, %v; want 300", lease, err)
	}
}
