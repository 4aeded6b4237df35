package status

// This file serves programs that assemble the routes as earlier releases did. The view server doesn't depend on it.

// adapt finds LagHistory in Status, unless it is set.
func (s *Routes) adapt() {
	if source, ok := s.Status.(interface{ LagHistory() []LagPoint }); ok && s.LagHistory == nil {
		s.LagHistory = source.LagHistory
	}
}
