package route

import (
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/danielgtaylor/huma/v2/validation"
)

// humaErrors is the number of errors at which huma stops validating. It visits an object's fields in random order, so
// the same body then gets different errors each time.
const humaErrors = 100

// keptBody is a request's body that remembers what was read from it.
type keptBody struct {
	io.ReadCloser
	read    bytes.Buffer
	schemas huma.Registry
}

func (b *keptBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read.Write(p[:n])
	return n, err
}

// keepBody is the middleware of an operation whose body huma validates. It keeps the body for firstErrors.
func (r Router) keepBody(ctx huma.Context, next func(huma.Context)) {
	const copies = 2 // the bytes, and the values that firstErrors decodes from them
	request, w := humago.Unwrap(ctx)
	if !hasMemory(ctx.Context(), w, copies*decodedBytes(request)) {
		return
	}

	body := request.Body
	request.Body = &keptBody{ReadCloser: body, schemas: r.Schemas()}
	next(ctx)
	request.Body = body // net/http looks at its type, to decide whether it can reuse the connection
}

// firstErrors validates a request's body again, with its fields in alphabetical order. If huma would stop at its limit,
// it returns the first errors, which are the same each time. Otherwise it returns nil.
func firstErrors(ctx huma.Context) []*huma.ErrorDetail {
	request, _ := humago.Unwrap(ctx)
	body, isKept := request.Body.(*keptBody)
	if !isKept {
		return nil
	}
	var value any
	content := ctx.Operation().RequestBody.Content[contentJSON]
	if content == nil || content.Schema == nil || limitedJSON.Unmarshal(body.read.Bytes(), &value) != nil {
		return nil
	}

	v := orderedValidator{schemas: body.schemas, path: huma.NewPathBuffer([]byte("body"), len("body"))}
	if v.visit(content.Schema, value) {
		return nil
	}
	errs := make([]*huma.ErrorDetail, len(v.found.Errors))
	for i, err := range v.found.Errors {
		errs[i] = err.(*huma.ErrorDetail)
	}
	return errs
}

// orderedValidator passes a value to huma in parts that have few enough errors for huma to find them all.
type orderedValidator struct {
	schemas huma.Registry
	path    *huma.PathBuffer
	found   huma.ValidateResult
}

// visit collects the errors of a value, and reports whether huma found them all at once.
func (v *orderedValidator) visit(schema *huma.Schema, value any) (isComplete bool) {
	if len(v.found.Errors) >= humaErrors {
		return false
	}
	var result huma.ValidateResult
	huma.Validate(v.schemas, schema, v.path, huma.ModeWriteToServer, value, &result)
	isComplete = len(result.Errors) < humaErrors
	for _, err := range result.Errors {
		if isComplete || err.(*huma.ErrorDetail).Location == v.path.String() {
			v.found.Errors = append(v.found.Errors, err)
		}
	}
	if isComplete {
		return true
	}

	for schema.Ref != "" {
		schema = v.schemas.SchemaFromRef(schema.Ref)
	}
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			v.path.PushIndex(i)
			v.visit(schema.Items, item)
			v.path.Pop()
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			v.path.Push(name)
			v.visitField(schema, name, value[name])
			v.path.Pop()
		}
	}
	return false
}

// visitField collects the errors of one field of an object. Like huma, it ignores the case of the name, and accepts
// null for an optional property.
func (v *orderedValidator) visitField(object *huma.Schema, name string, value any) {
	schema, _ := object.AdditionalProperties.(*huma.Schema)
	for known, property := range object.Properties {
		if !strings.EqualFold(known, name) {
			continue
		}
		if value == nil && (object.Nullable || !slices.Contains(object.Required, known)) {
			return
		}
		schema = property
	}
	switch {
	case schema == nil && object.AdditionalProperties == false:
		v.found.Add(v.path, value, validation.MsgUnexpectedProperty)
	case schema != nil:
		v.visit(schema, value)
	}
}
