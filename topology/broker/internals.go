package broker

import (
	"context"
	"net"
	"reflect"
)

// state returns a private field of kfake's cluster, for corrections that its API doesn't allow. Its contents may only
// be used on kfake's goroutine: see prepare and onLoop. The contract tests fail if a newer kfake changes these fields.
func (h *handlers) state(name string) reflect.Value {
	return private(reflect.ValueOf(h.cluster).Elem(), name)
}

// onLoop runs f on kfake's goroutine and waits for it. Handlers may call it.
func (h *handlers) onLoop(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case h.state("adminCh").Interface().(chan func()) <- func() { f(); close(done) }:
		<-done
		return nil
	case <-h.state("die").Interface().(chan struct{}):
		return net.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// private returns a settable value for an unexported struct field.
func private(of reflect.Value, name string) reflect.Value {
	f := of.FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}

// lookup returns a map's element, or what it points to. The result is invalid if the map or the key is missing.
func lookup(in reflect.Value, key any) reflect.Value {
	if !in.IsValid() {
		return in
	}
	return reflect.Indirect(in.MapIndex(reflect.ValueOf(key)))
}

// setPartition stores a value in one of kfake's maps by topic and partition, which may be nil.
func setPartition(topics reflect.Value, topic string, partition int32, value reflect.Value) {
	if topics.IsNil() {
		topics.Set(reflect.MakeMap(topics.Type()))
	}
	if !lookup(topics, topic).IsValid() {
		topics.SetMapIndex(reflect.ValueOf(topic), reflect.MakeMap(topics.Type().Elem()))
	}
	lookup(topics, topic).SetMapIndex(reflect.ValueOf(partition), value)
}
