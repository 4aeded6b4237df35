package broker

import (
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kfake"
)

// logger passes kfake's errors and warnings on. kfake says only here that it could not write its files when it was closed.
type logger struct {
	*slog.Logger
	failures atomic.Int64

	// beforeTimeout is called from kfake's warning, the only notice that it gives before it aborts a transaction.
	beforeTimeout func() (repeated bool)
	// onTimeout, if set, is called at the same moment with the transactional id.
	onTimeout func(name string)
	// journal is failed if kfake can't write a batch. kfake has recorded the batch's sequence number by then, so it
	// would take the producer's next batch for a duplicate, and acknowledge it without storing it.
	journal *journal
}

func (l *logger) Logf(level kfake.LogLevel, msg string, args ...any) {
	text := func() string { return "embedded broker: " + fmt.Sprintf(msg, args...) }
	isTimeout := strings.HasPrefix(msg, "txn timeout abort")
	if isTimeout && l.onTimeout != nil {
		l.onTimeout(fmt.Sprint(args[0]))
	}
	switch {
	case level == kfake.LogLevelError:
		l.failures.Add(1)
		l.Error(text())
	case strings.HasPrefix(msg, "persist batch") && l.journal != nil:
		_ = l.journal.mustSucceed(fmt.Errorf(msg, args...)) // WatchDisk reports it
	case isTimeout && l.beforeTimeout(): // already logged
	case level == kfake.LogLevelWarn && !strings.HasPrefix(msg, "txn: EndTxn slow"):
		l.Warn(text())
	}
}
