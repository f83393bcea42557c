// Greeter is a web service that registers with Quorate, discovers its peers and follows a configuration document.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"example.com/greeter/quorate"
)

type settings struct {
	Message string `json:"message"`
}

type greeter struct {
	settings  atomic.Pointer[settings]
	instances atomic.Pointer[[]quorate.Instance]
}

func (g *greeter) applySettings(body []byte, exists bool) error {
	var next settings
	if !exists {
		next.Message = "Hello"
	} else if err := json.Unmarshal(body, &next); err != nil {
		return err
	}
	if next.Message == "" {
		return errors.New("message must be a non-empty string")
	}
	g.settings.Store(&next)
	return nil
}

func (g *greeter) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	peers := []string{}
	if instances := g.instances.Load(); instances != nil {
		for _, each := range *instances {
			peers = append(peers, net.JoinHostPort(each.Address, strconv.Itoa(each.Port)))
		}
	}
	slices.Sort(peers)
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(map[string]any{"message": g.settings.Load().Message, "peers": peers})
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	address := cmp.Or(os.Getenv("ADDRESS"), "127.0.0.1")
	port, err := strconv.Atoi(cmp.Or(os.Getenv("PORT"), "8080"))
	if err != nil {
		return fmt.Errorf("invalid PORT: %w", err)
	}
	id := fmt.Sprintf("greeter-%s-%d", address, port)

	endpoints := cmp.Or(os.Getenv("QUORATE_ENDPOINTS"), "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103")
	client, err := quorate.NewClient(endpoints, os.Getenv("QUORATE_TOKEN"))
	if err != nil {
		return err
	}

	var watches sync.WaitGroup
	defer watches.Wait()
	watching, stopWatching := context.WithCancel(context.Background())
	defer stopWatching()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var g greeter
	ready := make(chan struct{})
	markReady := sync.OnceFunc(func() { close(ready) })
	watches.Add(1)
	go func() {
		defer watches.Done()
		consumer := quorate.Consumer{Service: "demo/greeter", Instance: id}
		client.WatchDocument(watching, "demo", "greeter.json", consumer, func(body []byte, exists bool) error {
			if err := g.applySettings(body, exists); err != nil {
				return err
			}
			markReady()
			return nil
		})
	}()
	watches.Add(1)
	go func() {
		defer watches.Done()
		client.WatchService(watching, "demo", "greeter", func(instances []quorate.Instance) {
			g.instances.Store(&instances)
		})
	}()
	select {
	case <-ready:
	case <-ctx.Done():
		return nil
	}

	listener, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	server := &http.Server{Handler: &g, ReadHeaderTimeout: 5 * time.Second}
	served := make(chan error, 1)
	go func() {
		served <- server.Serve(listener)
		stop()
	}()
	slog.Info("listening on " + listener.Addr().String())

	// Register returns after a signal, once the instance is drained and deregistered.
	client.Register(ctx, "demo", "greeter", quorate.Instance{ID: id, Address: address, Port: port})

	grace, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := server.Shutdown(grace); err != nil {
		return err
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
