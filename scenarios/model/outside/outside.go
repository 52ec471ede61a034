// Package outside simulates what an agent calls: a service for each type of check, and the handlers of watches. It
// records the calls.
package outside

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/impl/host"
	"tribune/sim"
)

// The commands on the machine of an agent. Their first argument is a name for the records.
const (
	ProbeCommand   = "probe"
	HandlerCommand = "handler"
)

// HandlerURL, followed by a name for the records, is the address of an HTTP handler.
const HandlerURL = "http://" + ip + ":8000" + handlerPath

const (
	ip          = "10.0.6.1"
	handlerPath = "/handler/"
)

// The answers of services. The first three cause the status of that name.
const (
	Passing  = "passing"
	Warning  = "warning"
	Critical = "critical"
	Silent   = "silent" // no answer
	Moved    = "moved"  // a redirect to a page that is passing
)

// Kinds lists the services, by the type of their checks.
func Kinds() []string { return []string{"http", "tcp", "udp", "grpc", "h2ping", "script"} }

// Answers lists the answers that a service can give.
func Answers(kind string) []string {
	n := cmp.Or(map[string]int{"grpc": 3, "script": 4, "http": 5}[kind], 2)
	return []string{Passing, Critical, Silent, Warning, Moved}[:n]
}

// Address returns the address of a service. Its certificate is not trusted.
func Address(kind string, withTLS bool) string {
	port := 8000 + slices.Index(Kinds(), kind)
	if withTLS {
		port += 100
	}
	return fmt.Sprint(ip, ":", port)
}

// StatusCode returns the HTTP status of an answer.
func StatusCode(answer string) int {
	codes := map[string]int{Passing: http.StatusOK, Warning: http.StatusTooManyRequests, Moved: http.StatusFound}
	return cmp.Or(codes[answer], http.StatusServiceUnavailable)
}

// A Probe is a call of the service http, grpc or script.
type Probe struct {
	Name         string // the path, the gRPC service or the first argument
	Request      string // see DescribeRequest; for a script, its arguments with | between them
	Answer       string
	Began, Ended time.Duration
}

// DescribeRequest returns the parts of an HTTP request that the definition of a check decides.
func DescribeRequest(method, target, serverName string, h http.Header, body string) string {
	return fmt.Sprintf("%s %s with the header %v, the body %q and the TLS server name %q", method, target, h, body, serverName)
}

// A Delivery is a call of a handler.
type Delivery struct {
	Name            string
	Index, Previous string
	Data            []byte
}

// Services are the services and handlers of a run.
type Services struct {
	// The calls so far. The owner may remove them.
	Probes     []Probe
	Deliveries []Delivery

	world   *sim.World
	node    *sim.Node
	tls     *tls.Config
	answers map[string]string      // by kind
	sockets map[string][]io.Closer // by kind
}

// answer records a probe, and returns the answer to it. A silent service returns when the caller has given up.
func (s *Services) answer(ctx context.Context, kind, name, request string) string {
	p := Probe{Name: name, Request: request, Answer: s.answers[kind], Began: s.world.Now()}
	if p.Answer == Silent {
		<-ctx.Done()
	}
	p.Ended = s.world.Now()
	s.Probes = append(s.Probes, p)
	return p.Answer
}

// Command simulates the commands on the machine of an agent.
func (s *Services) Command(ctx context.Context, c host.Command) (status int, err error) {
	args := c.Args
	if len(args) == 3 && args[1] == "-c" { // a line for the shell
		args = strings.Fields(args[2])
	}
	switch {
	case len(args) < 2:
	case args[0] == ProbeCommand:
		answer := s.answer(ctx, "script", args[1], strings.Join(args, "|"))
		_, err := io.WriteString(c.Stdout, answer)
		return map[string]int{Warning: 1, Critical: 2}[answer], cmp.Or(ctx.Err(), err)
	case args[0] == "docker":
		return s.docker(ctx, c, args[1:])
	case args[0] == HandlerCommand:
		env := map[string]string{}
		for _, pair := range c.Env {
			name, value, _ := strings.Cut(pair, "=")
			env[name] = value
		}
		data, err := io.ReadAll(c.Stdin)
		s.Deliveries = append(s.Deliveries, Delivery{args[1], env["CONSUL_INDEX"], env["CONSUL_PREVIOUS_INDEX"], data})
		return 0, err
	}
	const notFound = 127
	return notFound, nil
}
