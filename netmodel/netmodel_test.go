package netmodel_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"gonum.org/v1/gonum/stat"

	"tribune/netmodel"
)

func samples(d netmodel.Dist, n int) []float64 {
	r := rand.New(rand.NewPCG(1, 2))
	all := make([]float64, n)
	for i := range all {
		all[i] = d.Draw(r).Seconds()
	}
	return all
}

func TestMomentsOfDistributions(t *testing.T) {
	const n = 200_000
	for _, c := range []struct {
		name            string
		dist            netmodel.Dist
		mean, deviation float64
	}{
		{"constant", netmodel.Constant(time.Second), 1, 0},
		{"between", netmodel.Between(time.Second, 3*time.Second), 2, 2 / math.Sqrt(12)},
		{"normal", netmodel.Normal(10*time.Second, time.Second), 10, 1},
		{"log-normal", netmodel.LogNormal(time.Second, 0.4), math.Exp(0.08), math.Exp(0.08) * math.Sqrt(math.Exp(0.16)-1)},
		{"empirical", netmodel.Empirical([]time.Duration{4 * time.Second, 0, 2 * time.Second}), 2, 4 / math.Sqrt(12)},
		{"sum", netmodel.Sum(netmodel.Constant(time.Second), netmodel.Normal(10*time.Second, time.Second)), 11, 1},
		{"Pareto", netmodel.Pareto(time.Second, 4), 4.0 / 3, math.Sqrt(4.0 / (9 * 2))},
	} {
		mean, deviation := stat.MeanStdDev(samples(c.dist, n), nil)
		if math.Abs(mean-c.mean) > 0.02*c.mean || math.Abs(deviation-c.deviation) > 0.06*c.mean {
			t.Errorf("%s: Draw() has mean %.4f, standard deviation %.4f; want %.4f and %.4f",
				c.name, mean, deviation, c.mean, c.deviation)
		}
	}
}

func TestDistributionsAreNotNegative(t *testing.T) {
	for i, d := range []netmodel.Dist{
		netmodel.Normal(0, time.Second), netmodel.Constant(-1), netmodel.Between(-time.Second, time.Second),
		netmodel.Empirical(nil), netmodel.Empirical([]time.Duration{-1}),
	} {
		for _, x := range samples(d, 10_000) {
			if x < 0 {
				t.Fatalf("distribution %d: Draw() = %v, want >= 0", i, x)
			}
		}
	}
}

func TestLossRatesAndBursts(t *testing.T) {
	const n = 200_000
	r := rand.New(rand.NewPCG(3, 4))
	measure := func(l netmodel.Loss) (rate, burst float64) {
		chain := l.Start()
		lost := 0
		bursts := 0
		prevLost := false
		for range n {
			isLost := chain.Lost(r)
			if isLost {
				lost++
				if !prevLost {
					bursts++
				}
			}
			prevLost = isLost
		}
		return float64(lost) / n, float64(lost) / float64(bursts)
	}
	if rate, burst := measure(netmodel.Bernoulli(0.2)); math.Abs(rate-0.2) > 0.005 || math.Abs(burst-1.25) > 0.02 {
		t.Errorf("Bernoulli(0.2): rate %.3f, mean burst length %.2f; want 0.2 and 1.25", rate, burst)
	}
	// The link is in the bad state for a fifth of the time, for ten packets on average.
	if rate, burst := measure(netmodel.GilbertElliott{ToBad: 0.025, ToGood: 0.1, LossBad: 1}); math.Abs(rate-0.2) > 0.01 ||
		math.Abs(burst-10) > 0.5 {
		t.Errorf("GilbertElliott: rate %.3f, mean burst length %.2f; want 0.2 and 10", rate, burst)
	}
}

func TestNamedModels(t *testing.T) {
	for _, name := range []string{"lan", "wan", "geo:aws", "geo:gcp"} {
		m, err := netmodel.Named(name)
		if err != nil || m.Name() != name {
			t.Fatalf("Named(%q) = %v, %v; want the model of that name", name, m, err)
		}
		r := rand.New(rand.NewPCG(1, 1))
		for range 100 {
			if d := m.Link("s1", "s2").Latency.Draw(r); d <= 0 || d > time.Second {
				t.Errorf("%s: latency = %v, want above 0 and at most 1s", name, d)
			}
		}
	}
	if _, err := netmodel.Named("moon"); err == nil {
		t.Error(`Named("moon") succeeded, want an error`)
	}
}

func TestMatrix(t *testing.T) {
	m, err := netmodel.ReadMatrix("m", strings.NewReader("# a comment\nfrom,to,avg_ms\nx,x,1\nx,y,100\ny,y,2\ny,x,120\n"))
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 1))
	for _, c := range []struct {
		from, to string
		want     time.Duration
	}{{"s1", "s2", 50 * time.Millisecond}, {"c2", "s3", 60 * time.Millisecond}, {"host", "s1", 500 * time.Microsecond}} {
		if got := m.Link(c.from, c.to).Latency.Draw(r); got != c.want {
			t.Errorf("Link(%s, %s).Latency.Draw() = %v, want %v", c.from, c.to, got, c.want)
		}
	}
	for _, bad := range []string{
		"", "from,to,avg_ms\n", "from,to,avg_ms\nx,y,fast\n", "from,to,avg_ms\nx,y,-1\n",
		"from,to,avg_ms\n,y,1\n", "from,avg_ms\nx,1\n",
		"from,to,avg_ms\nx,y,NaN\n", "from,to,avg_ms\nx,y,Inf\n", "from,to,avg_ms\nx,y,1e30\n",
	} {
		if _, err := netmodel.ReadMatrix("m", strings.NewReader(bad)); err == nil {
			t.Errorf("ReadMatrix(%q) succeeded, want an error", bad)
		}
	}
}

func TestMatrixWithOneDirection(t *testing.T) {
	m, err := netmodel.ReadMatrix("m", strings.NewReader("from,to,avg_ms\nx,y,100\n"))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := m.Link("s2", "s1").Latency.Draw(rand.New(rand.NewPCG(1, 1))), 50*time.Millisecond; got != want {
		t.Errorf("Link(s2, s1).Latency.Draw() = %v, want %v", got, want)
	}
}

func TestMeasuredNetworks(t *testing.T) {
	for _, c := range []struct {
		name   string
		hosts  int
		median float64 // ms, over the pairs
	}{{"planetlab", 490, 135.0}, {"seattle", 99, 260}, {"aws", 19, 150.6}, {"gcp", 20, 141.5}} {
		m, err := netmodel.Measured(c.name)
		if err != nil {
			t.Fatal(err)
		}
		var all []float64
		for i, row := range m.Seconds {
			for j := range i {
				if row[j] != m.Seconds[j][i] {
					t.Fatalf("Measured(%q): Seconds[%d][%d] = %v, want %v as in the reverse direction",
						c.name, i, j, row[j], m.Seconds[j][i])
				}
				all = append(all, row[j]*1000)
			}
		}
		slices.Sort(all)
		if median := all[len(all)/2]; len(m.Seconds) != c.hosts || math.Abs(median/c.median-1) > .03 {
			t.Errorf("Measured(%q) = %d hosts, median %.1f ms; want %d and %.1f",
				c.name, len(m.Seconds), median, c.hosts, c.median)
		}
		if got := m.Link("n1", "n2").Latency.Draw(nil).Seconds(); math.Abs(got*2-m.Seconds[0][1]) > 1e-8 {
			t.Errorf("%s: latency from n1 to n2 = %v s, want %v s", c.name, got, m.Seconds[0][1]/2)
		}
	}
	if _, err := netmodel.Measured("moon"); err == nil {
		t.Error(`Measured("moon") succeeded, want an error`)
	}
}
