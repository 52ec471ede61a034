package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestManifests(t *testing.T) {
	for _, c := range []struct{ manifest, want string }{
		{"apiVersion: v1\nkind: ConfigMap\n", "<nil>"},
		{"apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {selector: {app: not valid}}\n", "Service a: selector:"},
	} {
		if err := manifests([]byte(c.manifest)); !strings.HasPrefix(fmt.Sprint(err), c.want) {
			t.Errorf("manifests(%q) = %v, want %s", c.manifest, err, c.want)
		}
	}
}
