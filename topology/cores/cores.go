// Package cores knows how many cores the process may use, and sets how punctually the system wakes its threads.
package cores

import "runtime"

// Most is what the process started with. While it is calm it may have fewer, so runtime.GOMAXPROCS(0) can say less.
var Most = runtime.GOMAXPROCS(0)
