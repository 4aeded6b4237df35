package table

// OlderUntil returns the wall-clock time at which a version before format 8 last wrote the partition, or 0 if none has.
func (m *Marks) OlderUntil() int64 {
	if m.GetFormat() == 0 {
		return m.GetWrittenMs()
	}
	return m.OlderMs
}
