package discovery

import "context"

func (s *memberSearch) addPatroniMembers(context.Context) error { return nil }
