package route

import (
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// Raw is part of an input whose handler needs the request itself, for example to check the sender before it reads the
// body.
type Raw struct {
	request *http.Request
	writer  http.ResponseWriter
}

// Resolve implements huma.Resolver.
func (in *Raw) Resolve(ctx huma.Context) []error {
	in.request, in.writer = humago.Unwrap(ctx)
	return nil
}

// Request returns the request.
func (in *Raw) Request() *http.Request { return in.request }

// Writer returns the response's writer, for http.MaxBytesReader and http.NewResponseController.
func (in *Raw) Writer() http.ResponseWriter { return in.writer }

// uploadStall is how long an upload may pause.
const uploadStall = time.Minute

// Patient returns a body for an upload that outlasts the server's timeouts. It extends the connection's deadlines
// while data keeps arriving, until the given end.
func (in *Raw) Patient(body io.ReadCloser, end time.Time) io.ReadCloser {
	return &patientBody{body, http.NewResponseController(in.writer), end}
}

type patientBody struct {
	io.ReadCloser
	control *http.ResponseController
	end     time.Time
}

func (b *patientBody) Read(p []byte) (int, error) {
	deadline := time.Now().Add(min(uploadStall, time.Until(b.end)))
	// These fail only if there is no connection, or if it is closed. The read reports that.
	_ = b.control.SetReadDeadline(deadline)
	_ = b.control.SetWriteDeadline(deadline.Add(uploadStall))
	return b.ReadCloser.Read(p)
}
