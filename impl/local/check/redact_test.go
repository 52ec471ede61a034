package check

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"testing"
)

func TestRedactURL(t *testing.T) {
	for _, c := range []struct{ url, want string }{ // want is empty if the URL is shown as it is
		{"http://monitor:#s3cret@app.test/health", "http://***"},
		{"http://monitor:12/s3cret@app.test/health", "http://***"},
		{"http://app/?target=postgres%3A%2F%2Fu%3As3cret%40db", "http://app/?target=***"},
		{"http://app/?target=u:s3cret@db:5432&full=1", "http://app/?target=***&full=1"},
		{"http://app/?auth[key]=s3cret&auth%5Bpass%5D=s3cret", "http://app/?auth[key]=***&auth%5Bpass%5D=***"},
		{"http://app/?target=u:s3cret@tcp(db:3306)/", "http://app/?target=***"},
		{"http://app/login?next=%2Fup%3Ftoken%3Ds3cret&full=1", "http://app/login?next=***&full=1"},
		{"http://app/login?next=%zz%252Fup%253Fa%253D1%2526code%253Ds3cret", "http://app/login?next=***"},
		{"http://app/?api_key[]=s3cret&api%5Fkey%5B0%5D=s3cret", "http://app/?api_key[]=***&api%5Fkey%5B0%5D=***"},
		{"http://app/?passcode=1&authcode=2&psk=3&bearer=4", "http://app/?passcode=***&authcode=***&psk=***&bearer=***"},
		{"http://influx/ping?u=admin&p=s3cret&db=a", "http://influx/ping?u=admin&p=***&db=a"},
		{"http://influx/ping?p=s3cret&u=admin", "http://influx/ping?p=***&u=admin"},
		{"http://app/?target=%2Fping%3Fu%3Dadmin%26p%3Ds3cret", "http://app/?target=***"},
		{"http://app/?p=2&menu=main", ""},
		{"http://app/?u=admin&group=ops", ""},
		{"http://app/x;password=s3cret", "http://app/x;password=***"},
		{"http://app/proxy/http://u:s3cret@db/?a=1", "http://app/proxy/http://***@db/?a=1"},
		{"http://app/tokens?passing=1&author=ops&keyspace=users&next=%2Ftokens%3Fpage%3D2", ""},
		{"http://web:8080/users/a@b.test?password=s3cret@s3cret", "http://***"},
		{"http://monitor:12/s3cret==@app.test/?token=s3cret", "http://***"},
		{"http://monitor:/s3cret/@app.test/", "http://***"},
		{"http://web:8080/@scope/name", ""},
		{"http://localhost:8080/@scope", ""},
		{"http://10.0.0.1:8080/@scope", ""},
		{"http://app:8080/?mail=ops@example.test&target=db:5432", ""},
	} {
		if got, want := redactURL(c.url), cmp.Or(c.want, c.url); got != want {
			t.Errorf("redactURL(%q) = %q, want %q", c.url, got, want)
		}
	}
}

func TestRedactErrorOfInvalidRedirect(t *testing.T) {
	for location, want := range map[string]string{
		"http://app:x/?token=s3cret&full=1": `header "http://app:x/?token=***&full=1": parse`,
		`/100%/?token=a"s3cret`:             `invalid URL escape`,
		"http://u:s3cret/x@app/":            `the URL of a redirect is invalid`,
	} {
		_, cause := url.Parse(location)
		inner := fmt.Errorf("failed to parse Location header %q: %v", location, cause) // as net/http has it
		err := &url.Error{Op: "Get", URL: "http://app/", Err: inner}
		if got := redactError("http://app/", err); strings.Contains(got, "s3cret") || !strings.Contains(got, want) {
			t.Errorf("redactError(%q) = %q, want %q in it, and no secret", err, got, want)
		}
	}
}
