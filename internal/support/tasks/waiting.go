package tasks

import "context"

type waitKey struct{}

// OnWait returns a context whose waits for the facts are reported: begin is called before each, and its result after.
func OnWait(ctx context.Context, begin func() (end func())) context.Context {
	return context.WithValue(ctx, waitKey{}, begin)
}

// Waiting reports that a request waits for the facts until end is called, so that this time doesn't count as its work.
func Waiting(ctx context.Context) (end func()) {
	if begin, ok := ctx.Value(waitKey{}).(func() func()); ok {
		return begin()
	}
	return func() {}
}
