package aclrepl

import (
	"context"
	"errors"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/store"
)

// genState returns a store with objects whose IDs, names and secrets come from a small set, so that
// they often collide with those of another generated store.
func genState(t *rapid.T) *store.Store {
	var b aclstate.Batch
	for i, name := range rapid.SliceOfDistinct(rapid.SampledFrom([]string{"a", "b", "c"}), rapid.ID).Draw(t, "names") {
		id := strconv.Itoa(i)
		b.Policies = append(b.Policies, api.ACLPolicy{ID: id, Name: name})
		b.Roles = append(b.Roles, api.ACLRole{ID: id, Name: name})
		b.Tokens = append(b.Tokens, api.ACLToken{AccessorID: id, SecretID: name, Description: name})
	}
	s, err := store.New(aclstate.Tables()...)
	if err == nil {
		err = commit(s, b)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func commit(s *store.Store, b aclstate.Batch) error {
	tx := s.Write()
	defer tx.Commit()
	return aclstate.ApplyBatch(tx, 1, b)
}

func TestReplicationCopiesAnyState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		primary, secondary := genState(t), genState(t)
		r := New(Config{
			Tokens: true, State: secondary, Secret: func() string { return "secret" },
			Commit: func(_ context.Context, b aclstate.Batch) error { return commit(secondary, b) },
			Fetch: func(_ context.Context, r api.ACLChangesRequest) (api.ACLChangesResponse, error) {
				return aclstate.Changes(primary.Read(), r.MinQueryIndex, r.Tokens), nil
			},
		})
		_, err := r.round(t.Context(), 1) // as after a restore, objects may differ although none has a higher index
		if errors.Is(err, errIncomplete) {
			_, err = r.round(t.Context(), 0)
		}
		tx := secondary.Read()
		got, want := aclstate.Changes(tx, 0, true), aclstate.Changes(primary.Read(), 0, true)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("after round(): replicated state = %+v (error %v), want %+v", got, err, want)
		}
		for _, token := range want.Tokens.Modified {
			if found := aclstate.BySecret(tx, nil, token.SecretID); found == nil || found.AccessorID != token.AccessorID {
				t.Fatalf("BySecret(%q) = %+v, want the token %s", token.SecretID, found, token.AccessorID)
			}
		}
	})
}

func TestSplitKeepsOrder(t *testing.T) {
	large := api.ACLPolicy{Rules: strings.Repeat("#", batchSize/2)}
	got := split(aclstate.Batch{
		DeleteTokens: []string{"t"}, Policies: []api.ACLPolicy{large, large, large}, DeletePolicies: []string{"p"},
	})
	want := []aclstate.Batch{
		{DeleteTokens: []string{"t"}, Policies: []api.ACLPolicy{large, large}},
		{Policies: []api.ACLPolicy{large}, DeletePolicies: []string{"p"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("split = %.5v, want %.5v", got, want)
	}
}
