package httpapi

import (
	"io"
	"net/http"
	"time"

	"tribune/impl/base/memory"
)

// uploadTimeout is how long a client may send nothing in the middle of a large body.
const uploadTimeout = 30 * time.Second

// An upload is a body that counts toward the agent's intake as it arrives. Its announced length would let a client
// that sends nothing keep out the others.
type upload struct {
	io.ReadCloser
	conn    *http.ResponseController
	share   memory.Request
	refusal error
}

func (u *upload) Read(b []byte) (int, error) {
	if u.refusal != nil {
		return 0, u.refusal
	}
	if u.share.Counts() {
		_ = u.conn.SetReadDeadline(time.Now().Add(uploadTimeout)) // if the connection is closed, Read says so
	}
	n, err := u.ReadCloser.Read(b)
	if healthy := err == nil || err == io.EOF; healthy && u.share.Counts() {
		_ = u.conn.SetReadDeadline(time.Time{}) // the response may take longer
	}
	if u.refusal = u.share.Grow(n); u.refusal != nil {
		return 0, u.refusal
	}
	return n, err
}

// withUpload returns a handler that is like h, but limits the memory of the request's body.
func (s *server) withUpload(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		if isSmall := r.ContentLength >= 0 && r.ContentLength <= int64(s.intake.Small()); isSmall {
			return h(w, r)
		}
		u := &upload{ReadCloser: r.Body, conn: http.NewResponseController(w), share: s.intake.Begin()}
		defer u.share.End()
		limited := *r
		limited.Body = u
		result, err := h(w, &limited)
		if u.refusal != nil { // which h takes for a malformed body
			u.share.End()
			drain(w, r)
			return nil, u.refusal
		}
		return result, err
	}
}
