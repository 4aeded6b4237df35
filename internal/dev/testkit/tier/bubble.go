package tier

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

// Bubble is synctest.Test, made safe for the race detector. Go 1.26 gives all timers of a bubble one context in the
// detector, which crashes if two threads use it at once. So the process runs on one core while it has a bubble.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	info, ok := debug.ReadBuildInfo()
	if ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		defer useOneCore()()
	}
	synctest.Test(t, test)
}

var oneCore struct {
	sync.Mutex
	users, before int
}

// useOneCore lowers GOMAXPROCS until all callers have released it.
func useOneCore() (release func()) {
	oneCore.Lock()
	defer oneCore.Unlock()
	if oneCore.users++; oneCore.users == 1 {
		oneCore.before = runtime.GOMAXPROCS(1)
	}
	return func() {
		oneCore.Lock()
		defer oneCore.Unlock()
		if oneCore.users--; oneCore.users == 0 {
			runtime.GOMAXPROCS(oneCore.before)
		}
	}
}
