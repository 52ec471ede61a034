package harness

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"

	"tribune/internal/text"
	"tribune/linearizability"
)

// Redis is the [Workload] of a store that speaks the Redis protocol, RESP2.
//
// A command is a list of words, in which {key} and {value} are replaced. A read finds nothing if the reply is null or
// empty. After an error reply the outcome is unknown, even after MOVED: some stores send it when a leader is deposed
// with the write in its log. The client then chooses another node.
type Redis struct {
	Port   int    // 0: 6379
	Get    string // "": GET {key}
	Put    string // "": SET {key} {value}
	Delete string // such as DEL {key}; "": clients delete nothing
	// NotFound is a text by which an error reply says that the key does not exist; "": none.
	NotFound string
	// Setup lists commands for the start of each connection, such as AUTH secret.
	Setup []string
}

func (r Redis) templates() templates {
	return templates{cmp.Or(r.Get, "GET {key}"), cmp.Or(r.Put, "SET {key} {value}"), r.Delete}
}

func (r Redis) port() int { return cmp.Or(r.Port, 6379) }

func (r Redis) configure(s *System) error {
	if slices.ContainsFunc(r.Setup, func(command string) bool { return strings.TrimSpace(command) == "" }) {
		return errors.New("a command in Setup is empty")
	}
	return r.templates().configure(s, r.port())
}

// Do implements [Workload].
func (r Redis) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	template, err := r.templates().of(o.Kind)
	if err != nil {
		return err
	}
	if err := r.connect(ctx, c); err != nil {
		return fmt.Errorf("%w: %w", ErrNotApplied, err)
	}
	words := strings.Fields(template)
	for i := range words {
		words[i] = expand(words[i], o, verbatim)
	}
	value, null, err := c.redis.call(ctx, words)
	reply, replied := errors.AsType[redisError](err)
	switch {
	case replied && r.NotFound != "" && strings.Contains(string(reply), r.NotFound) && o.Kind != linearizability.Put:
	case err != nil:
		c.closeRedis() // a late reply would pass for that of the next command
		return err
	case o.Kind == linearizability.Get:
		o.Found, o.Seen = value != "", value
	case o.Kind == linearizability.Put && null:
		return fmt.Errorf("%s: the reply is null", words[0])
	}
	return nil
}

// connect gives the client a connection to c.At, unless it has one.
func (r Redis) connect(ctx context.Context, c *Client) error {
	address := net.JoinHostPort(c.At, strconv.Itoa(r.port()))
	if c.redis != nil && c.redis.address == address {
		return nil
	}
	c.closeRedis()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	c.redis = &redisConn{address, conn, bufio.NewReader(conn)}
	for _, command := range r.Setup {
		words := strings.Fields(command)
		if _, _, err := c.redis.call(ctx, words); err != nil {
			c.closeRedis()
			return fmt.Errorf("%s: %w", words[0], err)
		}
	}
	return nil
}

func (c *Client) closeRedis() {
	if c.redis != nil {
		_ = c.redis.conn.Close() // no reply is awaited
		c.redis = nil
	}
}

// redisConn is a connection with one command at a time.
type redisConn struct {
	address string
	conn    net.Conn
	in      *bufio.Reader
}

// redisError is an error reply.
type redisError string

func (e redisError) Error() string { return string(e) }

// call sends a command and reads its reply, until the deadline of ctx.
func (c *redisConn) call(ctx context.Context, words []string) (value string, null bool, err error) {
	deadline, _ := ctx.Deadline() // the zero time means none
	if err := c.conn.SetDeadline(deadline); err != nil {
		return "", false, err
	}
	command := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, word := range words {
		command = fmt.Appendf(command, "$%d\r\n%s\r\n", len(word), word)
	}
	if _, err := c.conn.Write(command); err != nil {
		return "", false, err
	}
	return readReply(c.in)
}

// readReply reads a reply. The value of an array is that of its first element, so that MGET and LRANGE can be a Get.
func readReply(in *bufio.Reader) (value string, null bool, err error) {
	line, err := in.ReadString('\n')
	if err != nil {
		return "", false, err
	}
	kind, rest := line[0], strings.TrimRight(line[1:], "\r\n")
	const maxLength = 512 << 20 // as in Redis
	n, err := strconv.Atoi(rest)
	switch {
	case kind == '+' || kind == ':':
		return rest, false, nil
	case kind == '-':
		return "", false, redisError(rest)
	case kind != '$' && kind != '*' || err != nil || n > maxLength:
		return "", false, fmt.Errorf("the reply %q is not in the Redis protocol", text.Shorten(line))
	case n < 0:
		return "", true, nil
	case kind == '$':
		b := make([]byte, n+len("\r\n"))
		_, err := io.ReadFull(in, b)
		return string(b[:n]), false, err
	}
	for i := range n {
		element, _, err := readReply(in)
		if err != nil { // not wrapped: the rest of the array is unread, so this is no complete error reply
			return "", false, fmt.Errorf("element %d of the reply: %v", i, err)
		}
		if i == 0 {
			value = element
		}
	}
	return value, false, nil
}
