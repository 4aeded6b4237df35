//go:build !linux

package tuning

// releaseBinary does nothing, because only Linux shows which pages are safe to release.
func releaseBinary() error { return nil }
