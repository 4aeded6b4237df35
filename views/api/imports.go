package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime/multipart"
	"net/http"
	"path"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"weir/topology/access"
	"weir/views/imports"
)

// An upload outlasts the HTTP server's timeouts, so it has its own.
const (
	uploadWithin = time.Hour
	uploadStall  = time.Minute // without receiving a byte
	maxFileName  = 255
)

// schemaName names a type in the OpenAPI document. Names such as Table are only clear within the package imports, so
// its types get a prefix, as do those of assessments.
func schemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.PkgPath() == reflect.TypeFor[imports.Upload]().PkgPath() {
		return "Import" + name
	}
	if path.Base(t.PkgPath()) == "ledger" && name != "Ledger" {
		return "Ledger" + name
	}
	if strings.HasPrefix(path.Base(t.PkgPath()), "assessment") && name != "Assessment" {
		return "Assessment" + name
	}
	return name
}

func (s *server) registerImports(a huma.API) {
	const all, one = "/v1/imports", "/v1/imports/{id}"
	tags := []string{"imports"}
	if s.Uploads != nil {
		s.Uploads.To = importer{destination: destination{s}} // reading an upload changes nothing, so in nobody's name
	}
	route(a, access.Admin, huma.Operation{OperationID: "create-import", Method: http.MethodPost, Path: all, Tags: tags,
		Summary: "Upload a shop's exports", DefaultStatus: http.StatusAccepted,
		Errors: []int{400, 409, 413, 415, 429, 503},
		Description: "Stores up to 20 files and 1 GiB, and reads them in the background. Nothing is imported until " +
			"you start the import. Only you can see the upload, and only on the server that received it. It is " +
			"deleted after 30 minutes without a request. Without sign-in, other machines need an events token."},
		s.createImport)
	// Document the body only after registering the route, so that huma doesn't read it.
	a.OpenAPI().Paths[all].Post.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		"multipart/form-data": {Schema: &huma.Schema{Type: huma.TypeObject, Properties: map[string]*huma.Schema{
			"file": {Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString, Format: "binary"},
				Description: "CSV files, Excel workbooks or files of events, each with a file name"}}}}}}
	route(a, access.Admin, huma.Operation{OperationID: "get-import", Method: http.MethodGet, Path: one, Tags: tags,
		Summary: "Get how an upload will be read, or its progress and report", Errors: []int{404, 503}}, s.getImport)
	route(a, access.Admin, huma.Operation{OperationID: "set-import-answers", Method: http.MethodPost,
		Path: one + "/answers", Tags: tags, Summary: "Answer an upload's questions, or correct its columns",
		DefaultStatus: http.StatusAccepted, Errors: []int{404, 409, 503},
		Description: "Replaces all earlier answers, and reads the files again in the background."}, s.answerImport)
	route(a, access.Admin, huma.Operation{OperationID: "start-import", Method: http.MethodPost, Path: one + "/start",
		Tags: tags, Summary: "Import an upload", DefaultStatus: http.StatusAccepted, Errors: []int{404, 409, 503},
		Description: "Sends the events in the background, and then compares the files with what weir counted."},
		s.startImport)
	route(a, access.Admin, huma.Operation{OperationID: "delete-import", Method: http.MethodDelete, Path: one,
		Tags: tags, Summary: "Cancel an import, and delete its files and report", Errors: []int{404, 503},
		Description: "Events that were already sent stay in weir. Importing the same files again is safe."},
		s.deleteImport)
}

type createImportInput struct {
	request *http.Request
	control *http.ResponseController
}

// Resolve implements huma.Resolver.
func (in *createImportInput) Resolve(ctx huma.Context) []error {
	r, w := humago.Unwrap(ctx)
	in.request, in.control = r, http.NewResponseController(w)
	return nil
}

type importInput struct {
	ID string `path:"id" maxLength:"100" doc:"the upload's id"`
	requestInput
}

type answerImportInput struct {
	ID string `path:"id" maxLength:"100" doc:"the upload's id"`
	requestInput
	Body imports.Answers
}

type importOutput struct {
	Location string `header:"Location" doc:"URL to poll for progress"`
	Body     imports.Upload
}

// withUploads calls f for a client who may send events, and converts its result into a response.
func (s *server) withUploads(r *http.Request, f func(owner string) (imports.Upload, error)) (*importOutput, error) {
	if s.Uploads == nil || s.Events == nil {
		return nil, huma.Error503ServiceUnavailable("this server doesn't accept imports")
	}
	if err := s.checkSender(r); err != nil {
		if r.Header.Get("Authorization") == "" { // a browser can't send an events token
			return nil, huma.Error403Forbidden("without sign-in, only the server's own machine may import files; " +
				"turn on sign-in, or run weir import")
		}
		return nil, err
	}
	upload, err := f(requester(r))
	switch {
	case err == nil:
		return &importOutput{"/v1/imports/" + upload.ID, upload}, nil
	case errors.As(err, new(huma.StatusError)):
		return nil, err
	case errors.Is(err, imports.ErrNoUpload):
		return nil, huma.Error404NotFound(err.Error())
	case errors.Is(err, imports.ErrUploadNotReady):
		return nil, huma.Error409Conflict(err.Error())
	case errors.Is(err, imports.ErrUploadTooLarge):
		return nil, huma.NewError(http.StatusRequestEntityTooLarge, err.Error())
	case errors.Is(err, imports.ErrNoFiles):
		return nil, huma.Error422UnprocessableEntity(err.Error())
	case errors.Is(err, imports.ErrTooManyUploads):
		return nil, huma.Error429TooManyRequests(err.Error())
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		s.Logger.Error("cannot store an upload", "error", err)
		return nil, huma.Error503ServiceUnavailable("couldn't store the files in the server's data folder: " +
			failed.Err.Error())
	}
	return nil, huma.Error400BadRequest("the upload is incomplete or malformed: " + err.Error())
}

// admitImport refuses a shop's own history if this weir has invented events. It calls check with the folder of weir up,
// if there is one.
func (s *server) admitImport(check func(dir string) error) (err error) {
	if s.Demo {
		err = imports.ErrDemo
	} else if s.UpFolder != "" {
		err = check(s.UpFolder)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, imports.ErrDemo), errors.Is(err, imports.ErrGenerated):
		return huma.Error409Conflict(err.Error() + "; stop it, and run weir up --generate 0 --data my-shop")
	}
	s.Logger.Error("cannot prepare the data folder for an import", "error", err)
	return huma.Error500InternalServerError("couldn't prepare the server's data folder for an import; see its log")
}

func (s *server) createImport(ctx context.Context, in *createImportInput) (*importOutput, error) {
	return s.withUploads(in.request, func(owner string) (imports.Upload, error) {
		if err := s.admitImport(imports.CheckFolder); err != nil {
			return imports.Upload{}, err
		}
		r := *in.request
		r.Body = &patientBody{r.Body, in.control, time.Now().Add(uploadWithin)}
		parts, err := r.MultipartReader()
		if err != nil {
			return imports.Upload{}, huma.Error415UnsupportedMediaType("send the files as multipart/form-data")
		}
		upload, err := s.Uploads.Add(owner, func() (string, io.Reader, error) { return nextFile(parts) })
		if err == nil {
			setAuditDetail(ctx, describeUpload(&upload), "import:"+upload.ID)
		}
		return upload, err
	})
}

func nextFile(parts *multipart.Reader) (name string, content io.Reader, err error) {
	part, err := parts.NextPart()
	if err != nil {
		return "", nil, err
	}
	if name = strings.ToValidUTF8(part.FileName(), "?"); name == "" || len(name) > maxFileName {
		return "", nil, huma.Error422UnprocessableEntity("each part must be a file with a name of up to 255 bytes")
	}
	return name, part, nil
}

// describeUpload returns the detail of an audit record. It omits the files' names, which an erasure wouldn't find.
func describeUpload(u *imports.Upload) string {
	return fmt.Sprintf("files: %d, bytes: %d", len(u.Files), u.Bytes)
}

// patientBody extends the connection's deadlines while data keeps arriving.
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

func (s *server) getImport(_ context.Context, in *importInput) (*importOutput, error) {
	return s.withUploads(in.request, func(owner string) (imports.Upload, error) { return s.Uploads.Get(owner, in.ID) })
}

func (s *server) answerImport(_ context.Context, in *answerImportInput) (*importOutput, error) {
	return s.withUploads(in.request, func(owner string) (imports.Upload, error) {
		return s.Uploads.Answer(owner, in.ID, in.Body)
	})
}

func (s *server) startImport(ctx context.Context, in *importInput) (*importOutput, error) {
	return s.withUploads(in.request, func(owner string) (imports.Upload, error) {
		if upload, err := s.Uploads.Get(owner, in.ID); err != nil {
			return upload, err
		} else if err := s.admitImport(imports.PrepareFolder); err != nil {
			return upload, err
		}
		upload, err := s.Uploads.Start(owner, in.ID, s.destination(in.request))
		if err == nil {
			setAuditDetail(ctx, describeUpload(&upload))
		}
		return upload, err
	})
}

func (s *server) deleteImport(_ context.Context, in *importInput) (*struct{}, error) {
	_, err := s.withUploads(in.request, func(owner string) (imports.Upload, error) {
		return imports.Upload{}, s.Uploads.Delete(owner, in.ID)
	})
	return nil, err
}
