package watch

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	plans "github.com/hashicorp/consul/api/watch"

	"tribune/impl/base/system"
)

// Watch is a query with the handler of its changes.
type Watch struct {
	*Query
	id   string   // derived from all settings
	args []string // the command; nil for an HTTP handler
	http *plans.HttpHandlerConfig
}

// Parse reads a watch from an agent's configuration: the settings of ParseQuery, and one of these handlers:
//
//   - "args": a command with its arguments, or the name of a program.
//   - "handler": a command line for the shell.
//   - "http_handler_config", if "handler_type" is "http": path, method (default POST), header,
//     timeout (default 10s) and tls_skip_verify.
func Parse(settings map[string]any) (*Watch, error) {
	b, err := json.Marshal(settings)
	if err != nil {
		return nil, err
	}
	var params map[string]any // a deep copy
	if err := json.Unmarshal(b, &params); err != nil {
		return nil, err
	}
	for key, v := range params {
		params[key] = unwrapBlock(v)
	}
	query := maps.Clone(params)
	for _, key := range []string{"args", "handler", "handler_type", "http_handler_config"} {
		delete(query, key)
	}
	sum := sha256.Sum256(b)
	w := &Watch{id: hex.EncodeToString(sum[:])}
	if w.Query, err = ParseQuery(query); err != nil {
		return nil, err
	}
	plan, err := plans.ParseExempt(params, []string{"args", "handler"})
	if err != nil {
		return nil, err
	}
	if err := w.parseHandler(plan); err != nil {
		return nil, err
	}
	return w, nil
}

// unwrapBlock returns the object of an HCL block, which arrives as a list of one object.
func unwrapBlock(v any) any {
	if list, ok := v.([]any); ok && len(list) == 1 {
		if object, ok := list[0].(map[string]any); ok {
			v = object
		}
	}
	if object, ok := v.(map[string]any); ok {
		for key, inner := range object {
			object[key] = unwrapBlock(inner)
		}
	}
	return v
}

// parseHandler reads the handler from a parsed plan.
func (w *Watch) parseHandler(plan *plans.Plan) error {
	args, isCommand := plan.Exempt["args"]
	line, isLine := plan.Exempt["handler"]
	config, isHTTP := plan.Exempt["http_handler_config"].(*plans.HttpHandlerConfig)
	switch {
	case !slices.Contains([]string{"", "script", "http"}, plan.HandlerType):
		return fmt.Errorf("handler type '%s' not recognized", plan.HandlerType)
	case isHTTP && (isCommand || isLine), isCommand && isLine:
		return errors.New("only one watch handler allowed")
	case isHTTP:
		w.http = config
	case isCommand:
		if program, ok := args.(string); ok && program != "" {
			args = []any{program}
		}
		list, ok := args.([]any)
		for _, a := range list {
			text, isText := a.(string)
			ok = ok && isText
			w.args = append(w.args, text)
		}
		if !ok || len(w.args) == 0 {
			return errors.New("watch args must be a non-empty list of strings")
		}
	case isLine:
		text, ok := line.(string)
		if !ok || text == "" {
			return errors.New("watch handler must be a non-empty string")
		}
		w.args = system.Shell(text)
	default:
		return errors.New("a watch must define a handler")
	}
	return nil
}

// handlerGrace is the time that a command gets to end when its watch stops: it may be in the middle
// of writing a file.
const handlerGrace = 5 * time.Second

// Handle runs the watch's handler for a change. For a command, Handle overrides Args, Stdin, Env and Grace
// of cmd and keeps its other settings. The start of an HTTP handler's response is written to cmd.Stdout, which
// must then not be nil. Handle returns an error if the handler did not run, or failed.
func (w *Watch) Handle(ctx context.Context, c Change, cmd system.Command) error {
	if w.http != nil {
		return w.request(ctx, c, cmd.Stdout)
	}
	cmd.Args = w.args
	cmd.Stdin = bytes.NewReader(c.Data)
	cmd.Grace = handlerGrace
	cmd.Env = []string{"CONSUL_INDEX=" + strconv.FormatUint(c.Index, 10),
		"CONSUL_PREVIOUS_INDEX=" + strconv.FormatUint(c.Previous, 10)}
	status, err := system.Run(ctx, cmd)
	if err == nil && status != 0 {
		err = fmt.Errorf("exit status %d", status)
	}
	return err
}

// maxResponseSize limits how many bytes of an HTTP handler's response are read.
const maxResponseSize = 4096

func (w *Watch) request(ctx context.Context, c Change, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, w.http.Timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, w.http.Method, w.http.Path, bytes.NewReader(c.Data))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("X-Consul-Index", strconv.FormatUint(c.Index, 10))
	r.Header.Set("X-Consul-Previous-Index", strconv.FormatUint(c.Previous, 10))
	for key, values := range w.http.Header {
		for _, v := range values {
			r.Header.Add(key, v)
		}
	}
	client := http.Client{Transport: &http.Transport{
		Proxy:       system.Proxy,
		DialContext: system.Dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: w.http.TLSSkipVerify},
	}}
	response, err := client.Do(r)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, io.LimitReader(response.Body, maxResponseSize))
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return err
	}
	if response.StatusCode < 200 || response.StatusCode > 299 {
		return fmt.Errorf("response has status %d", response.StatusCode)
	}
	return nil
}
