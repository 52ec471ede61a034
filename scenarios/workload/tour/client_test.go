package tour

import (
	"errors"
	"net"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
)

func TestAsk(t *testing.T) {
	const timeout = 5 * time.Second
	for name, c := range map[string]struct {
		lost    int           // the number of questions
		delay   time.Duration // of each reply
		want    time.Duration
		wantErr error
	}{
		"three lost packets": {lost: 3, want: 3 * time.Second},
		"a slow network":     {delay: 2500 * time.Millisecond, want: 2500 * time.Millisecond},
		"no reply":           {lost: 100, want: timeout, wantErr: os.ErrDeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			go func() {
				server := &dns.Conn{Conn: far}
				for n := 0; ; n++ {
					question, err := server.ReadMsg()
					if err != nil {
						return
					}
					if n == c.lost {
						time.AfterFunc(c.delay, func() { _ = server.WriteMsg(new(dns.Msg).SetReply(question)) })
					}
				}
			}()
			defer near.Close()
			began := time.Now()
			_, err := ask(&dns.Conn{Conn: near}, new(dns.Msg).SetQuestion("a.consul.", dns.TypeA), timeout)
			if took := time.Since(began); took != c.want || !errors.Is(err, c.wantErr) {
				t.Errorf("%s: ask() = %v after %v, want %v after %v", name, err, took, c.wantErr, c.want)
			}
		})
	}
}

func TestIsRefreshed(t *testing.T) {
	for age, want := range map[string]bool{"0": true, "7": false, "": false} {
		if err := isRefreshed(response{header: http.Header{"Age": {age}}}); (err == nil) != want {
			t.Errorf("isRefreshed() with the Age %q = %v, want success: %t", age, err, want)
		}
	}
}
