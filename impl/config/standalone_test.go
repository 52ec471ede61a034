package config

import "testing"

func TestStandalone(t *testing.T) {
	const (
		closed = "127.0.0.1"
		open   = "0.0.0.0"
	)
	for _, c := range []struct{ settings, bind string }{
		{"", closed},
		{`bootstrap_expect = 0, bootstrap = true`, closed},
		{`client_addr = "0.0.0.0"`, closed},
		{`serf_lan = "127.0.0.1", serf_wan = "127.0.0.1"`, closed},
		{`advertise_addr = "127.0.0.1", advertise_addr_wan = "::1"`, closed},
		{`retry_join = ["localhost", "127.0.0.1:9301"], retry_join_wan = ["[::1]:9302"]`, closed},
		{`serf_lan = "{{ \"127.0.0.1\" }}", serf_wan = "{{ \"127.0.0.1\" }}"`, closed},
		{`advertise_addr = "{{ \"\" }}", retry_join = [""]`, closed},
		{`retry_join = ["n1/127.0.0.1"]`, closed},
		{`advertise_addr = "127.0.1.1"`, "127.0.1.1"},
		{`serf_lan = "::1"`, "::1"},

		{`standalone = false`, open},
		{`bootstrap_expect = 3`, open},
		{`bootstrap_expect = 0, server = false`, open},
		{`bind_addr = "0.0.0.0"`, open},
		{`bind_addr = "10.0.0.1"`, "10.0.0.1"},
		{`serf_lan = "10.0.0.1"`, open},
		{`serf_wan = "10.0.0.1"`, open},
		{`advertise_addr = "10.0.0.1"`, open},
		{`advertise_addr = "{{ \"10.0.0.1\" }}"`, open},
		{`advertise_addr_wan = "10.0.0.1"`, open},
		{`retry_join = ["localhost", "s2.example.com"]`, open},
		{`start_join = ["10.0.0.2"]`, open},
		{`retry_join_wan = ["10.1.0.1"]`, open},
	} {
		const sample = `data_dir = "/data", server = true, bootstrap_expect = 1, standalone = true`
		got, err := Load([]string{"-hcl", sample, "-hcl", c.settings})
		if err == nil {
			err = got.Expand()
		}
		if err != nil {
			t.Errorf("Load(%s): %v", c.settings, err)
			continue
		}
		if got.BindAddr != c.bind {
			t.Errorf("Load(%s): BindAddr = %s, want %s", c.settings, got.BindAddr, c.bind)
		}
	}
}
