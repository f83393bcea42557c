// What Go programs do with Consul's own client package, unchanged. It reads CONSUL_HTTP_ADDR itself.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
)

// Only for what hangs.
const patience = 60 * time.Second

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		fail("client", err)
	}
	defer client.KV().DeleteTree("go/", nil)
	parts := []struct {
		name string
		run  func(*api.Client) error
	}{
		{"keys", keys},
		{"transactions", transactions},
		{"lock", lock},
		{"semaphore", semaphore},
		{"services", services},
		{"watches", watches},
	}
	failed := 0
	for _, part := range parts {
		if err := part.run(client); err != nil {
			failed++
			fmt.Printf("FAILED %s: %v\n", part.name, err)
			continue
		}
		fmt.Println("ok", part.name)
	}
	fmt.Printf("go: %d passed, %d failed\n", len(parts)-failed, failed)
	if failed > 0 {
		client.KV().DeleteTree("go/", nil)
		os.Exit(1)
	}
}

func fail(what string, err error) {
	fmt.Fprintln(os.Stderr, what, err)
	os.Exit(1)
}

// check says what was wrong when a condition does not hold.
func check(holds bool, format string, values ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, values...)
}

// until repeats a probe until it holds.
func until(what string, probe func() (bool, error)) error {
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if holds, err := probe(); err != nil || holds {
			return err
		}
	}
	return fmt.Errorf("waited in vain until %s", what)
}
