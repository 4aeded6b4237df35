package cores

import (
	"fmt"
	"syscall"
	"time"
)

// SetTimerSlack lets Linux wake each thread of the process so much later than it asks, and returns the slack from
// before. Go can't reach all threads in a program that was built with cgo; the error is then errors.ErrUnsupported.
func SetTimerSlack(slack time.Duration) (before time.Duration, err error) {
	nanos, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errno == 0 {
		_, _, errno = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
	}
	if errno != 0 {
		return 0, fmt.Errorf("setting the timer slack: %w", errno)
	}
	return time.Duration(nanos), nil
}
