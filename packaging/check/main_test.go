package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckManifests(t *testing.T) {
	for _, c := range []struct{ manifest, want string }{
		{"apiVersion: v1\nkind: ConfigMap\n", "<nil>"},
		{"apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {selector: {app: not valid}}\n", "Service a: selector:"},
	} {
		if err := checkManifests([]byte(c.manifest)); !strings.HasPrefix(fmt.Sprint(err), c.want) {
			t.Errorf("checkManifests(%q) = %v, want prefix %q", c.manifest, err, c.want)
		}
	}
}
