package quorate

import (
	"context"
	"fmt"
)

// Service holds the instances of a service that get traffic. The last list survives an outage of the cluster.
type Service struct {
	client *Client
	name   string
}

// Service returns the service "namespace/name", which is valid until the client is closed. A service that has been empty
// and unused for 10 minutes is not watched until it is used again.
func (c *Client) Service(name string) *Service {
	if list, err := c.services.use(name); err == nil {
		return list.handle
	}
	// Pick returns the error.
	return &Service{c, name}
}

// Pick returns the instance for one request, or ErrNoInstance. It waits up to 10 s for the first list.
func (s *Service) Pick(ctx context.Context) (Instance, error) {
	list, err := s.client.services.use(s.name)
	if err != nil {
		return Instance{}, fmt.Errorf("quorate: cannot discover %s: %w", s.name, withContext(ctx, err))
	}
	return list.pick(ctx)
}

// Eject reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too.
func (s *Service) Eject(instance Instance) {
	if list := s.client.services.find(s.name); list != nil {
		list.eject(instance)
	}
}
