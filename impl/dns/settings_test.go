package dns_test

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
	"tribune/impl/dns"
)

// manyInstances returns a catalog with n nodes (at most 9), each with a passing instance of the service web.
func manyInstances(n int) *fakeCatalog {
	f := &fakeCatalog{}
	for i := range n {
		node := api.Node{Node: "n" + string(rune('a'+i)), Address: "10.1.0." + string(rune('1'+i))}
		f.nodes = append(f.nodes, node)
		f.instances = append(f.instances, instance(node, api.NodeService{Service: "web", Port: 80, Weights: weights},
			api.HealthPassing))
	}
	return f
}

func TestSettings(t *testing.T) {
	for _, c := range []struct {
		name  string
		set   func(*dns.Settings)
		qname string
		qtype uint16
		check func(*miekg.Msg) bool
	}{
		{"three records by default", func(*dns.Settings) {}, "web.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return len(m.Answer) == 3 && !m.Truncated }},
		{"udp_answer_limit with enable_truncate", func(s *dns.Settings) {
			s.UDPAnswerLimit, s.EnableTruncate = 2, true
		}, "web.service.consul", miekg.TypeSRV,
			func(m *miekg.Msg) bool { return len(m.Answer) == 2 && len(m.Extra) == 2 && m.Truncated }},
		{"udp_answer_limit that is not reached", func(s *dns.Settings) {
			s.UDPAnswerLimit, s.EnableTruncate = 5, true
		}, "web.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return len(m.Answer) == 5 && !m.Truncated }},
		{"no udp_answer_limit", func(s *dns.Settings) { s.UDPAnswerLimit = 0 }, "web.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return len(m.Answer) == 5 }},
		{"a_record_limit does not set TC", func(s *dns.Settings) { s.ARecordLimit, s.EnableTruncate = 2, true },
			"web.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return len(m.Answer) == 2 && !m.Truncated }},
		{"a_record_limit does not apply to SRV", func(s *dns.Settings) { s.ARecordLimit, s.UDPAnswerLimit = 2, 0 },
			"web.service.consul", miekg.TypeSRV,
			func(m *miekg.Msg) bool { return len(m.Answer) == 5 }},
		{"service_ttl with an exact match", func(s *dns.Settings) {
			s.ServiceTTL = ttls("*", 1, "w*", 2, "Web", 3, "we*", 4)
		}, "web.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return m.Answer[0].Header().Ttl == 3 }},
		{"service_ttl of the longest prefix", func(s *dns.Settings) {
			s.ServiceTTL = ttls("*", 1, "w*", 2, "WE*", 4, "webs*", 5)
		}, "web.service.consul", miekg.TypeSRV,
			func(m *miekg.Msg) bool { return m.Answer[0].Header().Ttl == 4 && m.Extra[0].Header().Ttl == 4 }},
		{"service_ttl with a wildcard", func(s *dns.Settings) { s.ServiceTTL = ttls("*", 1, "x*", 2) }, "web.service.consul",
			miekg.TypeA,
			func(m *miekg.Msg) bool { return m.Answer[0].Header().Ttl == 1 }},
		{"node_ttl in whole seconds", func(s *dns.Settings) { s.NodeTTL = 1900 * time.Millisecond },
			"na.node.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return m.Answer[0].Header().Ttl == 1 }},
		{"node_ttl above the largest TTL", func(s *dns.Settings) { s.NodeTTL = 200 * 365 * 24 * time.Hour },
			"na.node.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return m.Answer[0].Header().Ttl == 1<<31-1 }},
		{"soa timers", func(s *dns.Settings) {
			s.SOA = dns.SOA{Refresh: 1, Retry: 2, Expire: 3, MinTTL: 4}
		}, "x.service.consul", miekg.TypeA,
			func(m *miekg.Msg) bool { return text(m.Ns) == "consul. 4 SOA ns.consul. hostmaster.consul. 1 1 2 3 4" }},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, manyInstances(5), func(d *dns.Config) { c.set(&d.Settings) }, func(w *world) {
				if m := w.lookup(c.qname, c.qtype); !c.check(m) {
					t.Errorf("query for %s: response = %v, want it to reflect the setting", c.qname, m)
				}
			})
		})
	}
}

// ttls builds a ServiceTTL map from pairs of a name and a number of seconds.
func ttls(pairs ...any) map[string]time.Duration {
	m := map[string]time.Duration{}
	for p := range slices.Chunk(pairs, 2) {
		m[p[0].(string)] = time.Duration(p[1].(int)) * time.Second
	}
	return m
}

func TestOnlyPassingLeavesOutWarnings(t *testing.T) {
	for onlyPassing, want := range map[bool]string{
		false: "web.service.consul. 0 A 10.0.0.1\nweb.service.consul. 0 A 10.1.0.2", true: "web.service.consul. 0 A 10.0.0.1",
	} {
		inWorld(t, sampleCatalog(), func(c *dns.Config) { c.Settings.OnlyPassing = onlyPassing }, func(w *world) {
			if got := text(w.lookup("web.service.consul", miekg.TypeA).Answer); got != want {
				t.Errorf("only_passing %v: answer = %s, want %s", onlyPassing, got, want)
			}
		})
	}
}

func TestNodeMetaTXTAffectsOnlyAdditionalSection(t *testing.T) {
	for enabled, want := range map[bool]int{true: 2, false: 0} {
		inWorld(t, sampleCatalog(), func(c *dns.Config) { c.Settings.NodeMetaTXT = enabled }, func(w *world) {
			if m := w.lookup("n1.node.consul", miekg.TypeA); len(m.Extra) != want {
				t.Errorf("enable_additional_node_meta_txt %v: A response = %v, want %d additional records",
					enabled, m, want)
			}
			if m := w.lookup("n1.node.consul", miekg.TypeTXT); len(m.Answer) != 2 {
				t.Errorf("enable_additional_node_meta_txt %v: TXT response = %v, want 2 answers", enabled, m)
			}
		})
	}
}

func TestMetadataFollowsRFC1464(t *testing.T) {
	for key, c := range map[string]struct{ value, want string }{
		"color":        {"blue", "color=blue"},
		"equation":     {"a=4", "equation=a=4"},
		"a=a":          {"true", "a`=a=true"},
		`a\=a`:         {"false", "a\\`=a=false"},
		"=":            {`\=`, "`==\\="},
		"string":       {`"Cat"`, `string="Cat"`},
		"string2":      {"`abc`", "string2=``abc``"},
		"novalue":      {"", "novalue="},
		"a b":          {"c d", "a b=c d"},
		"abc ":         {"123 ", "abc` =123 "},
		"\tx":          {"y", "`\tx=y"},
		" ":            {"y", "` =y"},
		"rfc1035-any":  {"a=`b`", "a=`b`"},
		"RFC1035-case": {"kept", "kept"},
		"rfc1035-none": {"", ""},
	} {
		catalog := &fakeCatalog{nodes: []api.Node{
			{Node: "n", Address: "10.0.0.1", Meta: map[string]string{key: c.value}},
		}}
		inWorld(t, catalog, nil, func(w *world) {
			m := w.lookup("n.node.consul", miekg.TypeTXT)
			got := strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\009`,
				"\t").Replace(strings.Join(m.Answer[0].(*miekg.TXT).Txt, ""))
			if got != c.want {
				t.Errorf("TXT record of %q: %q = %q, want %q", key, c.value, got, c.want)
			}
		})
	}
}

func TestSeveralTags(t *testing.T) {
	inWorld(t, sampleCatalog(), func(c *dns.Config) { c.Settings.SeveralTags = true }, func(w *world) {
		for name, want := range map[string]string{
			"fast.blue.web.service.consul": "10.1.0.2",
			"BLUE.fast.web.service.consul": "10.1.0.2",
			"fast.web.service.consul":      "10.1.0.2",
			"v1.2.web.service.consul":      "",
		} {
			m := w.lookup(name, miekg.TypeA)
			if want == "" && m.Rcode == miekg.RcodeNameError {
				continue
			}
			if len(m.Answer) != 1 || m.Answer[0].(*miekg.A).A.String() != want {
				t.Errorf("%s: response = %v, want only %q (NXDOMAIN if empty)", name, m, want)
			}
		}
	})
}

func TestApplyWhileRunning(t *testing.T) {
	inWorld(t, manyInstances(5), nil, func(w *world) {
		s := dns.DefaultSettings()
		s.UDPAnswerLimit = 1
		if err := w.server.Apply(s); err != nil {
			t.Fatal(err)
		}
		if m := w.lookup("web.service.consul", miekg.TypeA); len(m.Answer) != 1 {
			t.Errorf("response after Apply() = %v, want one answer", m)
		}
		s.UDPAnswerLimit = -1
		if err := w.server.Apply(s); err == nil {
			t.Error("Apply() with UDPAnswerLimit -1 succeeded, want an error")
		}
		if m := w.lookup("web.service.consul", miekg.TypeA); len(m.Answer) != 1 {
			t.Errorf("response after a failed Apply() = %v, want one answer", m)
		}
	})
}

func TestInvalidSettings(t *testing.T) {
	inWorld(t, manyInstances(1), nil, func(w *world) {
		for want, set := range map[string]func(*dns.Settings){
			"service_ttl":       func(s *dns.Settings) { s.ServiceTTL = ttls("web", -1) },
			"node_ttl":          func(s *dns.Settings) { s.NodeTTL = -1 },
			"udp_answer_limit":  func(s *dns.Settings) { s.UDPAnswerLimit = -1 },
			"a_record_limit":    func(s *dns.Settings) { s.ARecordLimit = -1 },
			"recursor_strategy": func(s *dns.Settings) { s.RecursorStrategy = "" },
			"recursor_timeout": func(s *dns.Settings) {
				s.Recursors = []string{"10.0.0.1"}
				s.RecursorTimeout = 0
			},
			"neither an IP": func(s *dns.Settings) { s.Recursors = []string{"dns.example.com"} },
			"itself":        func(s *dns.Settings) { s.Recursors = []string{"10.0.0.1", serverAddr.String()} },
			"this server":   func(s *dns.Settings) { s.Recursors = []string{"0.0.0.0:8600"} },
		} {
			s := dns.DefaultSettings()
			set(&s)
			if err := w.server.Apply(s); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Apply() = %v, want an error containing %q", err, want)
			}
		}
		s := dns.DefaultSettings()
		s.Recursors = []string{"10.0.0.1", "::1", "[::1]", "[fd00::1]:53", serverIP.String()}
		if err := w.server.Apply(s); err != nil {
			t.Errorf("Apply() with valid recursors = %v, want nil", err)
		}
	})
}

func TestInstancesAreShuffled(t *testing.T) {
	inWorld(t, manyInstances(4), nil, func(w *world) {
		first := map[string]bool{}
		for range 200 { // the chance that one of four is never first is below 10^-24
			first[w.lookup("web.service.consul", miekg.TypeA).Answer[0].(*miekg.A).A.String()] = true
		}
		if len(first) != 4 {
			t.Errorf("addresses that came first = %v, want all 4", slices.Sorted(maps.Keys(first)))
		}
	})
}

func TestStaleReads(t *testing.T) {
	const hour = time.Hour
	for _, c := range []struct {
		name                string
		stale               bool
		maxStale, staleness time.Duration
		want                []bool // AllowStale of each read
	}{
		{"stale reads disabled", false, hour, 2 * hour, []bool{false}},
		{"fresh enough", true, hour, hour, []bool{true}},
		{"too stale", true, hour, hour + 1, []bool{true, false}},
		{"no staleness allowed", true, 0, 1, []bool{true, false}},
	} {
		for _, name := range []string{"web.service.consul", "n1.node.consul", "1.0.0.10.in-addr.arpa",
			"best.query.consul"} {
			catalog := sampleCatalog()
			catalog.staleness = c.staleness
			reg := metrics.New()
			set := func(d *dns.Config) {
				d.Settings.AllowStale = c.stale
				d.Settings.MaxStale = c.maxStale
				d.Metrics = reg
				d.Execute = func(ctx context.Context, name string, client netip.Addr,
					o api.QueryOptions) (dns.QueryResult, error) {
					found, err := execute(ctx, name, client, o)
					if err == nil {
						found.QueryMeta, err = catalog.recordRead(ctx, o)
					}
					return found, err
				}
			}
			inWorld(t, catalog, set, func(w *world) {
				if m := w.lookup(name, miekg.TypeANY); len(m.Answer) == 0 {
					t.Errorf("%s: response = %v, want an answer", c.name, m)
				}
				var got []bool
				for _, o := range catalog.reads {
					got = append(got, o.AllowStale)
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("%s, %s: AllowStale of the reads = %v, want %v", c.name, name, got, c.want)
				}
				var out strings.Builder
				wantCounted := c.stale && c.staleness > 5*time.Second
				if err := reg.WriteText(&out); err != nil ||
					strings.Contains(out.String(), "consul_dns_stale_queries 1\n") != wantCounted {
					t.Errorf("%s, %s: metrics = %s, %v; want a stale query counted: %t",
						c.name, name, out.String(), err, wantCounted)
				}
			})
		}
	}
}

func TestRcodesOfErrors(t *testing.T) {
	for _, c := range []struct {
		kind fault.Kind
		want int
	}{
		{fault.NoLeader, miekg.RcodeServerFailure},
		{fault.Internal, miekg.RcodeServerFailure},
		{fault.NotFound, miekg.RcodeNameError},
		{fault.Denied, miekg.RcodeServerFailure},
	} {
		catalog := sampleCatalog()
		catalog.err = fault.New(c.kind, "injected error")
		inWorld(t, catalog, nil, func(w *world) {
			for _, name := range []string{"web.service.consul", "n1.node.consul", "consul"} {
				m := w.lookup(name, miekg.TypeANY)
				if negative := c.want == miekg.RcodeNameError; m.Rcode != c.want || m.Authoritative != negative ||
					(len(m.Ns) == 1) != negative {
					t.Errorf("%v, %s: response = %v, want rcode %d, authoritative with SOA: %t",
						c.kind, name, m, c.want, negative)
				}
			}
		})
	}
}

func TestReverseLookupWithFailedCatalog(t *testing.T) {
	catalog := sampleCatalog()
	catalog.err = fault.New(fault.NoLeader, fault.TextNoLeader)
	inWorld(t, catalog, nil, func(w *world) {
		if m := w.lookup("1.0.0.10.in-addr.arpa", miekg.TypePTR); m.Rcode != miekg.RcodeServerFailure {
			t.Errorf("PTR 10.0.0.1: response = %v, want SERVFAIL", m)
		}
	})
}

func TestInvalidHostNamesInCatalog(t *testing.T) {
	for _, invalid := range []string{"a..b", ".", "..", " ", "x\\", "\\1", "\\300", "é", "\x00", "\"",
		strings.Repeat("l", 64), strings.Repeat("l.", 130), "10.0.0.1:80"} {
		bad := api.Node{Node: invalid, Address: "10.0.0.1", Meta: map[string]string{invalid: invalid}}
		catalog := &fakeCatalog{nodes: []api.Node{bad, {Node: "badaddr", Address: invalid, Meta: bad.Meta}},
			instances: []api.CheckServiceNode{
				instance(bad, api.NodeService{Service: "web", Port: 80, Weights: weights}, api.HealthPassing),
				instance(n1, api.NodeService{Service: "web", Port: 1 << 20, Address: invalid,
					Weights: api.Weights{Passing: 1 << 20}}, api.HealthPassing),
				instance(bad, api.NodeService{Service: "consul", Port: 8300, Weights: weights}, api.HealthPassing),
				instance(n1, api.NodeService{Service: invalid, Address: "10.0.0.9", Weights: weights}, api.HealthPassing),
			}}
		inWorld(t, catalog, nil, func(w *world) {
			m, _ := w.exchange(query("web.service.consul", miekg.TypeSRV), true)
			if len(m.Answer) == 0 {
				t.Errorf("SRV query with %q in the catalog: response = %v, want an answer", invalid, m)
			}
			for _, name := range []string{"badaddr.node.consul", "consul", "1.0.0.10.in-addr.arpa",
				"9.0.0.10.in-addr.arpa"} {
				w.lookup(name, miekg.TypeANY)
			}
		})
	}
}

func TestInnermostDomainWins(t *testing.T) {
	inWorld(t, sampleCatalog(), func(c *dns.Config) { c.AltDomain = "inner.consul" }, func(w *world) {
		if m := w.lookup("db.service.inner.consul", miekg.TypeSRV); len(m.Answer) != 1 ||
			m.Answer[0].(*miekg.SRV).Target != "n1.node.dc1.inner.consul." {
			t.Errorf("SRV query: response = %v, want the target n1.node.dc1.inner.consul", m)
		}
	})
}

func TestLookupTimeout(t *testing.T) {
	catalog := sampleCatalog()
	catalog.hang = true
	inWorld(t, catalog, nil, func(w *world) {
		started := time.Now()
		if m := w.lookup("web.service.consul", miekg.TypeA); m.Rcode != miekg.RcodeServerFailure ||
			time.Since(started) > 5*time.Second {
			t.Errorf("response after %v = %v, want SERVFAIL within 5s", time.Since(started), m)
		}
	})
}

func TestDockerResolverIsNotTheServerItself(t *testing.T) {
	for _, c := range []struct {
		bind, recursor string
		isSelf         bool
	}{
		{"0.0.0.0:53", "127.0.0.11", false},
		{"0.0.0.0:53", "127.0.0.11:53", false},
		{"0.0.0.0:53", "127.0.0.53", true},
		{"0.0.0.0:8600", "127.0.0.11:8600", true},
		{"127.0.0.11:53", "127.0.0.11", true},
	} {
		inWorld(t, manyInstances(1), func(config *dns.Config) { config.Bind = []string{c.bind} }, func(w *world) {
			s := dns.DefaultSettings()
			s.Recursors = []string{c.recursor}
			if err := w.server.Apply(s); (err != nil) != c.isSelf {
				w.Errorf("on %s, Apply() with the recursor %s = %v; want an error: %t", c.bind, c.recursor, err, c.isSelf)
			}
		})
	}
}

func TestQueryThatComesBackGoesToNextRecursor(t *testing.T) {
	onPort53 := func(c *dns.Config) { c.Bind = []string{"0.0.0.0:53", serverAddr.String()} }
	inWorld(t, manyInstances(1), onPort53, func(w *world) {
		var queries atomic.Int64
		w.recursor("10.0.5.1", func(q *miekg.Msg) *miekg.Msg {
			queries.Add(1)
			return new(miekg.Msg).SetRcode(q, miekg.RcodeNameError)
		})
		s := dns.DefaultSettings()
		s.Recursors = []string{"127.0.0.11", "10.0.5.1"} // without Docker, the first is the server itself
		if err := w.server.Apply(s); err != nil {
			w.Fatal(err)
		}
		for _, tcp := range []bool{false, true} {
			m, _ := w.exchange(query("example.com", miekg.TypeA), tcp)
			if n := queries.Swap(0); m.Rcode != miekg.RcodeNameError || n != 1 {
				w.Errorf("A example.com, TCP %t = %s after %d queries to the second recursor, want NXDOMAIN after 1",
					tcp, miekg.RcodeToString[m.Rcode], n)
			}
		}
	})
}
