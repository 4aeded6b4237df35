package settings

// HasWrongKey reports whether any stored secret is unreadable to this process.
func (s *Service) HasWrongKey() bool { return len(s.box.locked()) > 0 }
