package lifetest

import (
	"context"
	"strings"
	"sync"
	"time"

	"weir/cmd/weir/internal/supervisor"
)

// faults interrupts the view server's tasks with panics.
type faults struct {
	interrupts sync.Map // a context.CancelFunc for each task's name
}

// wrap returns a task that panics when it is interrupted.
func (f *faults) wrap(name string, task supervisor.Task) supervisor.Task {
	return func(ctx context.Context) error {
		running, interrupt := context.WithCancel(ctx)
		defer interrupt()
		f.interrupts.Store(name, interrupt)
		err := task(running)
		if running.Err() != nil && ctx.Err() == nil {
			panic("injected into " + name)
		}
		return err
	}
}

// panicEachTask makes one task after the other panic. Each must restart, and no other task may fail with it.
func (l *life) panicEachTask(string) {
	want := l.status().Tasks
	if len(want) == 0 {
		l.Fatal("the status has no tasks")
	}
	for i, task := range want {
		interrupt, _ := l.weir.faults.interrupts.Load(task.Name)
		interrupt.(context.CancelFunc)()
		want[i].Failures++
		time.Sleep(15 * time.Second)
		status := l.status()
		for j, got := range status.Tasks {
			if got.State != "running" || got.Failures != want[j].Failures {
				l.Errorf("after a panic in %s, want %d failures of a running task: %+v", task.Name, want[j].Failures, got)
			}
		}
		if !strings.Contains(strings.Join(status.Warnings, "\n"), task.Name) {
			l.Errorf("no warning names %s: %q", task.Name, status.Warnings)
		}
	}
	time.Sleep(5 * time.Minute) // until the warnings end
}
