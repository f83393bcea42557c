package quorate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"
)

const (
	ttl               = 10 * time.Second
	heartbeatInterval = 3 * time.Second
	drainWait         = 20 * time.Second
)

// Instance is one process of a service.
type Instance struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Port    int    `json:"port"`
}

// Register keeps an instance registered until ctx is canceled, and then drains and deregisters it.
func (c *Client) Register(ctx context.Context, namespace, service string, instance Instance) {
	path := "/api/v1/services/" + namespace + "/" + service + "/instances/" + instance.ID
	// Each response sets the fields that it has.
	var state struct {
		Lease       string `json:"lease"`
		Drained     bool   `json:"done"`
		RemainingMs int    `json:"remainingMs"`
	}
	send := func(method, action string, wait time.Duration, fields map[string]any) error {
		body, _ := json.Marshal(fields) // Marshal cannot fail for strings and integers.
		// A request is never canceled, because it could still take effect after the deregistration.
		resp, err := c.do(context.WithoutCancel(ctx), request{method: method, path: path + action, body: body, wait: wait})
		var rejected *statusError
		if state.Lease != "" && errors.As(err, &rejected) && rejected.status == http.StatusNotFound {
			state.Lease = "" // The instance expired or was removed.
			return nil
		}
		if err != nil {
			return err
		}
		return json.Unmarshal(resp.body, &state)
	}

	repeat(ctx, "registration", heartbeatInterval, func() error {
		if state.Lease != "" {
			if err := send(http.MethodPost, "/renew", 0, map[string]any{"lease": state.Lease}); state.Lease != "" {
				return err
			}
		}
		return send(http.MethodPut, "", 0, map[string]any{
			"address": instance.Address,
			"port":    instance.Port,
			"ttlMs":   ttl.Milliseconds(),
			// With a request ID, a retry on another member returns the same lease.
			"requestId": fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64()),
		})
	})

	if state.Lease != "" {
		fields := map[string]any{"lease": state.Lease, "waitMs": drainWait.Milliseconds()}
		if err := send(http.MethodPost, "/drain", drainWait, fields); !state.Drained {
			slog.Warn("some consumers may still send requests", "error", err)
			time.Sleep(time.Duration(state.RemainingMs) * time.Millisecond)
		}
	}
	if state.Lease != "" {
		if err := send(http.MethodDelete, "", 0, map[string]any{"lease": state.Lease}); err != nil {
			slog.Warn("cannot deregister", "error", err)
		}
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
