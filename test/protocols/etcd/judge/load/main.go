// The load of `npm run bench -- go-client`: closed-loop callers that use etcd's official client. It connects to the
// addresses in its arguments, then runs one job per line of JSON on stdin, and prints one line of JSON for each.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type job struct {
	Operation string
	Callers   int
	Ms        int
	// The deadline of each call, or 0 for none.
	TimeoutMs int
}

type result struct {
	Calls    int     `json:"calls"`
	Writes   int64   `json:"writes"`
	Seconds  float64 `json:"seconds"`
	MedianMs float64 `json:"medianMs"`
	// The first error of any caller. A caller stops at its first error.
	Failure string `json:"failure,omitempty"`
}

func main() {
	var clients []*clientv3.Client
	for _, address := range os.Args[1:] {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, DialTimeout: 30 * time.Second})
		if err != nil {
			log.Fatalf("cannot connect to %s: %v", address, err)
		}
		clients = append(clients, client)
	}
	jobs, results := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var next job
		if err := jobs.Decode(&next); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatalf("invalid job: %v", err)
		}
		if err := results.Encode(run(next, clients)); err != nil {
			log.Fatalf("cannot print a result: %v", err)
		}
	}
}

func run(j job, clients []*clientv3.Client) result {
	requests, known := operations[j.Operation]
	if !known {
		return result{Failure: fmt.Sprintf("unknown operation %q", j.Operation)}
	}
	var (
		total     result
		latencies []time.Duration
		mutex     sync.Mutex
		callers   sync.WaitGroup
	)
	writesBefore, began := writes.Load(), time.Now()
	end := began.Add(time.Duration(j.Ms) * time.Millisecond)
	for n := range j.Callers {
		callers.Go(func() {
			var own []time.Duration
			var err error
			for random := dice(n); err == nil && time.Now().Before(end); {
				// A single caller uses the connections round-robin, so that it reaches every member.
				client := clients[n%len(clients)]
				if j.Callers == 1 {
					client = clients[len(own)%len(clients)]
				}
				drawn, sent := random.below(len(requests)*len(pairs)), time.Now()
				err = call(requests[drawn/len(pairs)], client, pairs[drawn%len(pairs)], j.TimeoutMs)
				own = append(own, time.Since(sent))
			}
			mutex.Lock()
			defer mutex.Unlock()
			latencies = append(latencies, own...)
			if err != nil && total.Failure == "" {
				total.Failure = err.Error()
			}
		})
	}
	callers.Wait()
	total.Calls, total.Writes, total.Seconds = len(latencies), writes.Load()-writesBefore, time.Since(began).Seconds()
	if len(latencies) > 0 {
		slices.Sort(latencies)
		total.MedianMs = latencies[len(latencies)/2].Seconds() * 1000
	}
	return total
}

func call(send request, kv clientv3.KV, p pair, timeoutMs int) error {
	if timeoutMs == 0 {
		return send(context.Background(), kv, p)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(timeoutMs)*time.Millisecond)
	defer cancel()
	return send(ctx, kv, p)
}

// The generator of bench/loads/dice.ts, so that both load generators draw the same keys.
type dice uint32

func (d *dice) below(count int) int {
	*d = *d*1664525 + 1013904223
	return int(uint64(*d) * uint64(count) >> 32)
}
