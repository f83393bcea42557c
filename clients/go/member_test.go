package quorate

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A fakeMember serves what a test gives it, and records every poll.
type fakeMember struct {
	*httptest.Server
	isSilent atomic.Bool
	isCutOff atomic.Bool // It then serves stale polls, and nothing else.

	mu      sync.Mutex
	updates map[string]object
	isWoken bool
	polls   []poll
}

func start(t *testing.T) (*fakeMember, *Client) {
	m := &fakeMember{updates: map[string]object{}}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	m.put("demo/app", "one")
	me := Instance{Service: "demo/web", Address: "127.0.0.1", Port: 1}
	logger := slog.New(slog.NewTextHandler(io.Discard, nil))
	client, err := New(Config{Instance: me, Endpoints: []string{m.URL}, Token: "t", Logger: logger})
	check(t, err, nil)
	t.Cleanup(client.Close)
	return m, client
}

func (m *fakeMember) publish(name string, update object) {
	m.mu.Lock()
	defer m.mu.Unlock()
	update["name"], update["tag"] = name, fmt.Sprint(time.Now().UnixNano())
	m.updates[name] = update
}

func (m *fakeMember) put(name, text string) {
	m.publish(name, object{"version": 1, "value": []byte(text)})
}

// list gives a service one instance on each of these loopback ports.
func (m *fakeMember) list(name string, ports ...int) {
	instances := []object{}
	for _, port := range ports {
		instances = append(instances, object{"id": fmt.Sprint(port), "address": "127.0.0.1", "port": port, "share": 1})
	}
	m.publish(name, object{"instances": instances})
}

func (m *fakeMember) counts() (sum [2]int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, each := range m.polls {
		sum[0], sum[1] = sum[0]+each.Calls, sum[1]+each.Errors
	}
	return sum
}

func (m *fakeMember) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var received poll
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &received)
	action, response := path.Base(r.URL.Path), object{"lease": "1", "done": true, "missing": []string{}, "known": true}
	m.mu.Lock()
	m.isWoken = m.isWoken || action == "wake"
	if action == "poll" {
		m.polls = append(m.polls, received)
	}
	m.mu.Unlock()
	for isDue := action != "poll"; !isDue && sleep(r.Context(), time.Millisecond); {
		response, isDue = m.news(received)
	}
	if m.isSilent.Load() {
		<-r.Context().Done()
	}
	if m.isCutOff.Load() && received.AllowStale {
		response["staleMs"] = 5000
	} else if m.isCutOff.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		response = object{"reason": "NO_QUORUM"}
	}
	_ = json.NewEncoder(w).Encode(response)
}

func (m *fakeMember) news(received poll) (response object, isDue bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	response, isDue, m.isWoken = object{}, m.isWoken || received.WaitMs == 0 || m.isCutOff.Load(), false
	for kind, reports := range map[string][]report{"documents": received.Documents, "services": received.Services} {
		list := []object{}
		for _, each := range reports {
			if update := m.updates[each.Name]; update != nil && update["tag"] != each.Tag {
				list, isDue = append(list, update), true
			}
		}
		response[kind] = list
	}
	return response, isDue
}

func watch(t *testing.T, client *Client, name string) *Document[string] {
	t.Helper()
	document, err := Watch(context.Background(), client, name, func(body []byte) (string, error) {
		return string(body), nil
	}, "")
	check(t, err, nil)
	return document
}

func check[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}
