package check

import (
	"cmp"
	"testing"
)

func TestRedactURL(t *testing.T) {
	for _, c := range []struct{ url, want string }{ // want is empty if the URL is shown as it is
		{"http://monitor:#s3cret@app.test/health", "http://***@app.test/health"},
		{"http://monitor:12/s3cret@app.test/health", "http://***@app.test/health"},
		{"http://app/?target=postgres%3A%2F%2Fu%3As3cret%40db", "http://app/?target=***%40db"},
		{"http://app/?target=u:s3cret@db:5432&full=1", "http://app/?target=***@db:5432&full=1"},
		{"http://app/?auth[key]=s3cret&auth%5Bpass%5D=s3cret", "http://app/?auth[key]=***&auth%5Bpass%5D=***"},
		{"http://localhost:8080/@scope", ""},
		{"http://10.0.0.1:8080/@scope", ""},
		{"http://app:8080/?mail=ops@example.test&target=db:5432", ""},
	} {
		if got, want := redactURL(c.url), cmp.Or(c.want, c.url); got != want {
			t.Errorf("redactURL(%q) = %q, want %q", c.url, got, want)
		}
	}
}
