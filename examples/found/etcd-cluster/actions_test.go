package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"tribune/harness"
)

var actions = []harness.Action{
	{Name: "defragment", Do: command(defragment)},
	{Name: "replace", Do: command(removeMember), Undo: command(addMember)},
}

// command gives f a client, and the timeout of etcdctl.
func command(f func(context.Context, *clientv3.Client, *harness.Operator) error) func(context.Context, *harness.Operator) error {
	return func(ctx context.Context, o *harness.Operator) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		c, err := connect(ctx, o.Client)
		if err != nil {
			return err
		}
		defer c.Close()
		return f(ctx, c, o)
	}
}

func defragment(ctx context.Context, c *clientv3.Client, o *harness.Operator) error {
	_, err := c.Defragment(ctx, o.Target+":2379")
	return err
}

// removeMember removes the target from the cluster. If it may have done so, it leaves the member's ID in o.Memory.
func removeMember(ctx context.Context, c *clientv3.Client, o *harness.Operator) error {
	id, err := memberID(ctx, c, o.Target)
	if err != nil {
		return err
	}
	if id != 0 { // otherwise an earlier attempt has removed it
		_, err = c.MemberRemove(ctx, id)
		if !errors.Is(err, rpctypes.ErrUnhealthy) { // etcd refuses at once if its quorum is in doubt
			o.Memory = id
		}
	}
	if err == nil {
		o.Stop()
	}
	return err
}

// addMember adds the target again, as a new member with an empty disk.
func addMember(ctx context.Context, c *clientv3.Client, o *harness.Operator) error {
	if o.Memory == nil {
		return nil
	}
	id, err := memberID(ctx, c, o.Target)
	if err != nil {
		return err
	}
	if id == o.Memory { // a removal that has timed out may still take effect, so it must be completed
		if _, err := c.MemberRemove(ctx, id); err != nil {
			return err
		}
		id = 0
	}
	if id == 0 { // otherwise an earlier attempt has added it
		if _, err := c.MemberAdd(ctx, []string{peerURL(o.Target)}); err != nil {
			return err
		}
	}
	o.Wipe()
	o.SetMain(member(o.Target, "existing"))
	o.Start()
	return nil
}

// memberID returns the ID of a node's member, or 0 if it has none.
func memberID(ctx context.Context, c *clientv3.Client, node string) (uint64, error) {
	list, err := c.MemberList(ctx)
	if err != nil {
		return 0, err
	}
	i := slices.IndexFunc(list.Members, func(m *etcdserverpb.Member) bool { return slices.Contains(m.PeerURLs, peerURL(node)) })
	if i < 0 {
		return 0, nil
	}
	return list.Members[i].ID, nil
}

func peerURL(node string) string { return "http://" + node + ":2380" }
