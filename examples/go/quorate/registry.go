package quorate

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"time"
)

const (
	ttl               = 10 * time.Second
	heartbeatInterval = 3 * time.Second
)

// Instance is one process of a service.
type Instance struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Port    int    `json:"port"`
}

// Register keeps an instance registered until ctx is canceled, and then deregisters it. It uses Consul's API, because
// /api/v1 cannot register instances.
func (c *Client) Register(ctx context.Context, namespace, service string, instance Instance) {
	// A request is never canceled, because it could still take effect after the deregistration.
	put := func(path string, body []byte) error {
		r := request{method: http.MethodPut, path: "/v1/agent/" + path, query: url.Values{"ns": {namespace}}, body: body}
		_, err := c.do(context.WithoutCancel(ctx), r)
		return err
	}
	// Marshal cannot fail for strings and integers.
	definition, _ := json.Marshal(map[string]any{
		"Name":    service,
		"ID":      instance.ID,
		"Address": instance.Address,
		"Port":    instance.Port,
		"Check":   map[string]string{"TTL": ttl.String(), "DeregisterCriticalServiceAfter": "1m"},
	})

	registered := false
	repeat(ctx, "registration", heartbeatInterval, func() error {
		if !registered {
			if err := put("service/register", definition); err != nil {
				return err
			}
			registered = true
		}
		err := put("check/pass/service:"+instance.ID, nil)
		var rejected *statusError
		if errors.As(err, &rejected) && rejected.status == http.StatusNotFound {
			registered = false // The instance expired or was deregistered.
		}
		return err
	})

	if err := put("service/deregister/"+instance.ID, nil); err != nil {
		slog.Warn("cannot deregister", "error", err)
	}
}

// WatchService calls update with a service's usable instances, at first and after each change, until ctx is canceled.
func (c *Client) WatchService(ctx context.Context, namespace, service string, update func([]Instance)) {
	etag := ""
	repeat(ctx, "service watch", 0, func() error {
		resp, err := c.poll(ctx, "/api/v1/services/"+namespace+"/"+service, url.Values{"usable": {"true"}}, etag)
		if err != nil || resp.status == http.StatusNotModified {
			return err
		}
		var list struct {
			Instances []Instance `json:"instances"`
		}
		if err := json.Unmarshal(resp.body, &list); err != nil {
			return err
		}
		etag = resp.etag
		update(list.Instances)
		return nil
	})
}
