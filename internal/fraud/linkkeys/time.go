package linkkeys

// Time returns the order's time in a key, in Unix milliseconds.
func Time(key []byte) int64 { return useOf(key).AtMs }
