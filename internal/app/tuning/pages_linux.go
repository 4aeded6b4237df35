package tuning

import (
	"fmt"
	"os"
	"syscall"
)

// releaseBinary takes the binary's code and constants out of the process's resident memory. A start touches 70 MB of
// them, most only once. They stay in the page cache, where Linux can reclaim them first, so a page that is needed again
// normally costs no read from the disk.
func releaseBinary() error {
	path, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return err
	}
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return err
	}

	for _, m := range cleanMappings(string(smaps), path) {
		if _, _, errno := syscall.Syscall(syscall.SYS_MADVISE, m.start, m.end-m.start, syscall.MADV_DONTNEED); errno != 0 {
			return fmt.Errorf("madvise: %w", errno)
		}
	}
	return nil
}
