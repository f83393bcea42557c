package main

import (
	"errors"
	"fmt"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/api/watch"
)

func services(client *api.Client) error {
	agent := client.Agent()
	err := agent.ServiceRegister(&api.AgentServiceRegistration{
		ID: "go-web-1", Name: "go-web", Port: 80, Address: "10.0.0.5", Tags: []string{"blue"}, Meta: map[string]string{"v": "1"},
		Check: &api.AgentServiceCheck{TTL: "60s"},
	})
	if err != nil {
		return err
	}
	defer agent.ServiceDeregister("go-web-1")
	passing := func() ([]*api.ServiceEntry, error) {
		entries, _, err := client.Health().Service("go-web", "blue", true, nil)
		return entries, err
	}
	entries, err := passing()
	if err := errors.Join(err, check(len(entries) == 0, "critical, and found")); err != nil {
		return err
	}
	if err := agent.UpdateTTL("service:go-web-1", "fine", api.HealthPassing); err != nil {
		return err
	}
	err = until("it passes", func() (bool, error) {
		entries, err = passing()
		return len(entries) == 1, err
	})
	if err != nil {
		return err
	}
	found := entries[0]
	if err := check(found.Service.Port == 80 && found.Service.Meta["v"] == "1" && found.Checks.AggregatedStatus() == api.HealthPassing, "found %+v", found.Service); err != nil {
		return err
	}
	status, info, err := agent.AgentHealthServiceByID("go-web-1")
	if err := errors.Join(err, check(status == api.HealthPassing && info != nil, "its agent says %s", status)); err != nil {
		return err
	}
	self, err := agent.Self()
	if err != nil {
		return err
	}
	datacenter := fmt.Sprint(self["Config"]["Datacenter"])
	listed, _, err := client.Catalog().Service("go-web", "", &api.QueryOptions{Datacenter: datacenter, Filter: `ServiceMeta.v == "1"`})
	if err := errors.Join(err, check(len(listed) == 1 && listed[0].ServiceAddress == "10.0.0.5", "the catalogue has %+v", listed)); err != nil {
		return err
	}
	if err := agent.EnableServiceMaintenance("go-web-1", "moving"); err != nil {
		return err
	}
	return until("nobody is sent there", func() (bool, error) {
		entries, err := passing()
		return len(entries) == 0, err
	})
}

// The package behind `consul watch`.
func watches(client *api.Client) error {
	plan, err := watch.Parse(map[string]any{"type": "service", "service": "go-watched"})
	if err != nil {
		return err
	}
	counts := make(chan int, 16)
	plan.Handler = func(_ uint64, data any) {
		if entries, ok := data.([]*api.ServiceEntry); ok {
			counts <- len(entries)
		}
	}
	ended := make(chan error, 1)
	go func() { ended <- plan.RunWithClientAndHclog(client, nil) }()
	told := func(wanted int) {
		for <-counts != wanted {
		}
	}
	told(0)
	agent := client.Agent()
	if err := agent.ServiceRegister(&api.AgentServiceRegistration{Name: "go-watched"}); err != nil {
		return err
	}
	told(1)
	if err := agent.ServiceDeregister("go-watched"); err != nil {
		return err
	}
	told(0)
	plan.Stop()
	return <-ended
}
