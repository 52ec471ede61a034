//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// etcdAPI makes the calls that the benchmark needs. Their messages are those of etcd's rpc.proto. The
// generated client would make etcd's API a requirement of every module that uses Tribune.
type etcdAPI struct{ conn grpc.ClientConnInterface }

// count reads the keys from key up to end, or only key if end is empty, and returns their number.
func (e etcdAPI) count(ctx context.Context, key, end []byte, serializable bool) (n int, err error) {
	const keyField, endField, serializableField, kvsField = 1, 2, 7, 2
	request := message{}.bytes(keyField, key).bytes(endField, end).
		varint(serializableField, protowire.EncodeBool(serializable))
	err = e.call(ctx, "/etcdserverpb.KV/Range", request, kvsField, func([]byte) { n++ })
	return n, err
}

// put writes a key, with a lease unless that is 0.
func (e etcdAPI) put(ctx context.Context, key, value []byte, lease uint64) error {
	const keyField, valueField, leaseField = 1, 2, 3
	request := message{}.bytes(keyField, key).bytes(valueField, value).varint(leaseField, lease)
	return e.conn.Invoke(ctx, "/etcdserverpb.KV/Put", request.proto(), new(emptypb.Empty))
}

// grant creates a lease and returns its ID.
func (e etcdAPI) grant(ctx context.Context, seconds uint64) (lease uint64, err error) {
	const ttlField, idField = 1, 2
	err = e.call(ctx, "/etcdserverpb.Lease/LeaseGrant", message{}.varint(ttlField, seconds), idField, func(value []byte) {
		lease, _ = protowire.ConsumeVarint(value) // 0 if malformed
	})
	if err == nil && lease == 0 {
		err = errors.New("the response to LeaseGrant has no ID")
	}
	return lease, err
}

// checkLeader returns an error unless the server is the leader.
func (e etcdAPI) checkLeader(ctx context.Context) error {
	const method, headerField, leaderField, memberField = "/etcdserverpb.Maintenance/Status", 1, 4, 2
	var member, leader uint64
	var headerErr error
	err := errors.Join(
		e.call(ctx, method, nil, leaderField, func(value []byte) { leader, _ = protowire.ConsumeVarint(value) }),
		e.call(ctx, method, nil, headerField, func(value []byte) {
			header, _ := protowire.ConsumeBytes(value)
			headerErr = visitField(header, memberField, func(value []byte) { member, _ = protowire.ConsumeVarint(value) })
		}))
	if err = errors.Join(err, headerErr); err == nil && (leader == 0 || leader != member) {
		err = fmt.Errorf("member %x is not the leader, %x", member, leader)
	}
	return err
}

// call calls a method, and passes each encoded value of one field of the response to visit.
func (e etcdAPI) call(ctx context.Context, method string, request message, field protowire.Number,
	visit func([]byte)) error {
	var response emptypb.Empty
	if err := e.conn.Invoke(ctx, method, request.proto(), &response); err != nil {
		return err
	}
	if err := visitField(response.ProtoReflect().GetUnknown(), field, visit); err != nil {
		return fmt.Errorf("response to %s: %w", method, err)
	}
	return nil
}

// visitField passes each encoded value of one field of a message to visit.
func visitField(encoded []byte, field protowire.Number, visit func([]byte)) error {
	for rest := encoded; len(rest) > 0; {
		number, _, size := protowire.ConsumeField(rest)
		if size < 0 {
			return protowire.ParseError(size)
		}
		if number == field {
			visit(rest[protowire.SizeTag(number):size])
		}
		rest = rest[size:]
	}
	return nil
}

// message is an encoded protocol buffer. The methods bytes and varint add a field, unless it is empty or 0.
type message []byte

func (m message) bytes(field protowire.Number, value []byte) message {
	if len(value) == 0 {
		return m
	}
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), value)
}

func (m message) varint(field protowire.Number, value uint64) message {
	if value == 0 {
		return m
	}
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), value)
}

// proto returns the message in a form that gRPC can send: as the unknown fields of an empty message.
func (m message) proto() *emptypb.Empty {
	var p emptypb.Empty
	p.ProtoReflect().SetUnknown([]byte(m))
	return &p
}
