package api_test

import (
	"testing"

	"tribune/impl/api"
)

func TestDefaultPort(t *testing.T) {
	plain := func(port int) api.ServicePort { return api.ServicePort{Port: port} }
	byDefault := func(port int) api.ServicePort { return api.ServicePort{Port: port, Default: true} }
	for _, c := range []struct {
		port  int
		ports []api.ServicePort
		want  int
	}{
		{0, nil, 0},
		{0, []api.ServicePort{plain(81)}, 0},
		{0, []api.ServicePort{plain(81), byDefault(80)}, 80},
		{0, []api.ServicePort{byDefault(80), byDefault(81)}, 80},
		{0, []api.ServicePort{byDefault(65536), byDefault(-1), byDefault(65535)}, 65535},
		{443, []api.ServicePort{byDefault(80)}, 443},
	} {
		if got := api.DefaultPort(c.port, c.ports); got != c.want {
			t.Errorf("DefaultPort(%d, %v) = %d, want %d", c.port, c.ports, got, c.want)
		}
	}
}
