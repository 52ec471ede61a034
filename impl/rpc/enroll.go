package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// A client agent requests a certificate (auto_encrypt) on an enrollment connection. Such a connection gives no
// access to gRPC: it carries one small request and one response, both in JSON.
const (
	enrollByte    = 'E'
	maxEnrollment = 32 << 10 // maximum size of the request and of the response, in bytes
	enrollTimeout = 15 * time.Second
)

// Enrollment is a client agent's request for a certificate.
type Enrollment struct {
	Node        string
	Token       string
	CSR         []byte
	DNSNames    []string
	IPAddresses []net.IP
}

// EnrollHandler returns the PEM certificate for an Enrollment.
type EnrollHandler func(context.Context, Enrollment) (string, error)

type enrollResponse struct {
	Cert  string
	Error string
}

func (p *Port) serveEnrollment(conn net.Conn) error {
	ctx, cancel := context.WithTimeout(p.ctx, enrollTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	var e Enrollment
	if err := json.NewDecoder(io.LimitReader(conn, maxEnrollment)).Decode(&e); err != nil {
		return fmt.Errorf("read an auto_encrypt request: %w", err)
	}
	cert, err := p.security.Enroll(ctx, e)
	resp := enrollResponse{Cert: cert}
	if err != nil {
		resp.Error = err.Error()
	}
	return json.NewEncoder(conn).Encode(resp)
}

// Enroll asks the server at address for a certificate, and returns it in PEM.
func (c *Client) Enroll(ctx context.Context, address string, e Enrollment) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, enrollTimeout)
	defer cancel()
	conn, err := c.dialer.dial(ctx, address, enrollByte)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := json.NewEncoder(conn).Encode(e); err != nil {
		return "", err
	}
	var resp enrollResponse
	if err := json.NewDecoder(io.LimitReader(conn, maxEnrollment)).Decode(&resp); err != nil {
		return "", fmt.Errorf("read the response of %s: %w", address, err)
	}
	if resp.Error != "" {
		return "", errors.New(resp.Error)
	}
	return resp.Cert, nil
}
