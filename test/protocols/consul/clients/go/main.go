// Typical uses of Consul's unmodified Go client, which reads CONSUL_HTTP_ADDR itself.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
)

// Long enough to catch only hangs.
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

// check reports a failure if the condition is false.
func check(holds bool, format string, values ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, values...)
}

// until polls a probe until it returns true.
func until(what string, probe func() (bool, error)) error {
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if holds, err := probe(); err != nil || holds {
			return err
		}
	}
	return fmt.Errorf("timed out waiting until %s", what)
}
