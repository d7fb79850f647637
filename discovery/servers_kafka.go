package discovery

import "context"

func (s *memberSearch) addKafkaBrokers(context.Context) error { return nil }
