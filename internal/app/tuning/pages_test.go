package tuning

import (
	"slices"
	"testing"
)

func TestOnlyUnchangedPagesOfTheBinaryAreReleased(t *testing.T) {
	entry := func(header, anonymous, swap string) string {
		return header + "\nRss: 64 kB\nAnonymous: " + anonymous + " kB\nSwap: " + swap + " kB\nVmFlags: rd mr\n"
	}
	smaps := entry("00400000-00500000 r-xp 00000000 fe:00 7    /my bin/weir", "0", "0") +
		entry("00500000-00600000 r--p 00100000 fe:00 7    /my bin/weir", "0", "0") +
		entry("00600000-00700000 r--p 00200000 fe:00 7    /my bin/weir", "4", "0") + // relocated by the loader
		entry("00700000-00800000 r--p 00300000 fe:00 7    /my bin/weir", "0", "4") +
		entry("00800000-00900000 rw-p 00400000 fe:00 7    /my bin/weir", "0", "0") +
		entry("00900000-00a00000 r--p 00000000 00:00 0", "0", "0") +
		entry("00a00000-00b00000 r--p 00000000 fe:00 8    /my bin/weir.db", "0", "0")
	want := []mapping{{0x400000, 0x500000}, {0x500000, 0x600000}}
	if got := cleanMappings(smaps, "/my bin/weir"); !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestTheProcessKeepsRunningAfterItsBinaryIsReleased(t *testing.T) {
	if err := releaseBinary(); err != nil {
		t.Fatal(err)
	}
}
