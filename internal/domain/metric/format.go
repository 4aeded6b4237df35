package metric

// NeedsFormat8 reports whether the set has definitions that an instance before format 8 can't compile. Such an instance
// would process its partitions without them.
func (s *Set) NeedsFormat8() bool { return len(s.OfFormat8()) > 0 }

// OfFormat8 returns those definitions by name, each with the wall-clock time at which it began, or 0 if it is in no
// revision.
func (s *Set) OfFormat8() map[string]int64 {
	began := map[string]int64{}
	for _, o := range s.published {
		began[o.Name] = o.Began
	}
	return began
}
