package snapshot

import (
	"bytes"
	"testing"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/fsm"
)

func TestLeewaysAreSavedAsNumbers(t *testing.T) {
	s := Snapshot{State: &fsm.State{}}
	s.State.ACL.AuthMethods = []api.ACLAuthMethod{{
		Name: "m", Config: []byte(`{"BoundIssuer":"1s","ClockSkewLeeway":"30s","ExpirationLeeway":-1,"notbeforeleeway":"-1ms"}`),
	}}
	const want = `{"BoundIssuer":"1s","ClockSkewLeeway":30000000000,"ExpirationLeeway":-1,"notbeforeleeway":-1000000}`
	var b bytes.Buffer
	must(0, s.Write(&b))
	if got := must(Read(archive.Stream(&b))).State.ACL.AuthMethods[0].Config; string(got) != want {
		t.Errorf("Config in a snapshot = %s, want %s", got, want)
	}
}
