// Runs the programs of a plan in this process, each with its own client. See libraries.ts.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	quorate "quorate/client"
)

type plan struct {
	Service, ID, Address, Zone, Document string
	Services                             []string
	AtMs                                 int
}

func start(p plan) error {
	me := quorate.Instance{Service: p.Service, ID: p.ID, Address: p.Address, Port: 8080, Zone: p.Zone}
	client, err := quorate.New(quorate.Config{Instance: me})
	if err != nil {
		return err
	}
	parse := func(body []byte) (string, error) { return string(body), nil }
	if _, err := quorate.Watch(context.Background(), client, p.Document, parse, ""); err != nil {
		return err
	}
	if err := client.Register(); err != nil {
		return err
	}
	for _, name := range p.Services {
		client.Service(name)
	}
	for _, name := range p.Services {
		_, _ = client.Service(name).Pick(context.Background())
	}
	return nil
}

func main() {
	var plans []plan
	if err := json.NewDecoder(os.Stdin).Decode(&plans); err != nil {
		log.Fatal(err)
	}
	var started sync.WaitGroup
	started.Add(len(plans))
	for _, p := range plans {
		time.AfterFunc(time.Duration(p.AtMs)*time.Millisecond, func() {
			defer started.Done()
			if err := start(p); err != nil {
				log.Print(err)
			}
		})
	}
	started.Wait()
	fmt.Println("started")
	_, _ = io.Copy(io.Discard, os.Stdin)
}
