package steps

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/spec"
	"tribune/sim/trace"
)

const (
	httpPort = ":8500"
	timeout  = 15 * time.Minute // longer than any blocking query
	maxIdle  = 20 * time.Second // after which a connection is not used again, since the agent may have closed it
)

// A Response is an HTTP response. If there was none, Status is 0, and Body describes the error.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
	Index  uint64 // X-Consul-Index, or for a write its raft index if a model knows that
}

func (r Response) String() string {
	switch body := jsondiff.Abbreviate(string(bytes.TrimSpace(r.Body))); {
	case r.Status == 0:
		return "no response (" + body + ")"
	case body == "":
		return fmt.Sprint("status ", r.Status)
	default:
		return fmt.Sprintf("status %d with %#q", r.Status, body)
	}
}

// A Conn sends one request at a time to an agent. Unlike an http.Transport, it never repeats one.
type Conn struct {
	driver *Driver
	agent  string
	conn   net.Conn
	rw     *bufio.ReadWriter
	used   time.Duration
}

// NewConn returns a connection that opens at its first request.
func (d *Driver) NewConn(agent string) *Conn { return &Conn{driver: d, agent: agent} }

// Close ends the request in progress. The next one opens the connection again.
func (c *Conn) Close() {
	if conn := c.conn; conn != nil {
		c.conn = nil
		c.driver.node.Do(func() { _ = conn.Close() }) // nothing is buffered
	}
}

// CloseConns closes the connections of Send, which an act may have broken.
func (d *Driver) CloseConns() {
	for _, name := range d.Names() {
		if c := d.conns[name]; c != nil {
			c.Close()
		}
	}
}

// Send sends the request of a step, and saves the response if the step says so.
func (d *Driver) Send(s spec.Step) Response {
	agent := d.Resolve(s.At)
	if d.conns[agent] == nil {
		d.conns[agent] = d.NewConn(agent)
	}
	r := d.conns[agent].Send(s)
	if s.Save != "" {
		d.Saved[s.Save] = r
	}
	return r
}

// Send sends the request of a step.
func (c *Conn) Send(s spec.Step) (r Response) {
	d := c.driver
	if d.World.Now()-c.used > maxIdle {
		c.Close()
	}
	request, err := newRequest(s, c.agent, d.ManagementSecret())
	reusable := false
	if err == nil {
		d.node.Do(func() { r, reusable, err = c.roundTrip(request) })
	}
	if c.used = d.World.Now(); !reusable {
		c.Close()
	}
	if err != nil {
		r = Response{Body: []byte(err.Error())}
	} else {
		d.Requests++
	}
	d.World.Recordf(trace.Op, d.node.Name(), c.agent, "%s %#.200q returns %d: %#.200q", s.HTTP, s.Body, r.Status, r.Body)
	return r
}

func newRequest(s spec.Step, agent, managementSecret string) (*http.Request, error) {
	line := LineOf(s)
	r, err := http.NewRequest(line.Method, "http://"+line.address(agent), strings.NewReader(s.Body))
	if err != nil {
		return nil, err
	}
	if token := cmp.Or(s.Token, managementSecret, NoToken); token != NoToken {
		r.Header.Set("X-Consul-Token", token)
	}
	if name, value, found := strings.Cut(s.Header, ":"); found {
		r.Header.Set(name, strings.TrimSpace(value))
	}
	return r, nil
}

func (c *Conn) roundTrip(request *http.Request) (_ Response, reusable bool, _ error) {
	if c.conn == nil {
		conn, err := c.driver.node.Host().Network().Dial(context.Background(), "tcp", request.Host)
		if err != nil {
			return Response{}, false, err
		}
		c.conn, c.rw = conn, bufio.NewReadWriter(bufio.NewReader(conn), bufio.NewWriter(conn))
	}
	if err := errors.Join(c.conn.SetDeadline(time.Now().Add(timeout)), request.Write(c.rw), c.rw.Flush()); err != nil {
		return Response{}, false, err
	}
	response, err := http.ReadResponse(c.rw.Reader, request)
	if err != nil {
		return Response{}, false, err
	}
	r := Response{Status: response.StatusCode, Header: response.Header}
	r.Index, _ = strconv.ParseUint(r.Header.Get("X-Consul-Index"), 10, 64) // 0 if there is none
	r.Body, err = io.ReadAll(response.Body)
	return r, err == nil && !response.Close, errors.Join(err, response.Body.Close())
}
