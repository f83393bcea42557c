package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// A key and the only value that is ever written to it.
type pair struct{ key, value string }

// The keys and values of bench/rows/calls.ts.
var pairs = func() []pair {
	all := make([]pair, 10_000)
	for n := range all {
		digits := fmt.Sprintf("%08d", n)
		all[n] = pair{"bench/" + digits, strings.Repeat(digits+".", 29)[:256]}
	}
	return all
}()

// Sends one request and checks its response.
type request func(context.Context, clientv3.KV, pair) error

var operations = map[string][]request{
	"put":   {put},
	"get":   {get},
	"sget":  {serializableGet},
	"txn":   {txn},
	"mixed": append(slices.Repeat([]request{get}, 9), put),
}

// The number of acknowledged writes, and the highest revision among them.
var writes, acknowledged atomic.Int64

func put(ctx context.Context, kv clientv3.KV, p pair) error {
	before := acknowledged.Load()
	response, err := kv.Put(ctx, p.key, p.value)
	if err != nil {
		return err
	}
	return recordWrite(response.Header.Revision, before)
}

func get(ctx context.Context, kv clientv3.KV, p pair) error {
	before := acknowledged.Load()
	response, err := kv.Get(ctx, p.key)
	if err != nil {
		return err
	}
	if response.Header.Revision < before {
		return fmt.Errorf("a read has revision %d, expected at least %d", response.Header.Revision, before)
	}
	return checkRange(response, p)
}

func serializableGet(ctx context.Context, kv clientv3.KV, p pair) error {
	response, err := kv.Get(ctx, p.key, clientv3.WithSerializable())
	if err != nil {
		return err
	}
	return checkRange(response, p)
}

func txn(ctx context.Context, kv clientv3.KV, p pair) error {
	before := acknowledged.Load()
	response, err := kv.Txn(ctx).
		If(clientv3.Compare(clientv3.Version(p.key), ">", 0)).
		Then(clientv3.OpPut(p.key, p.value), clientv3.OpGet(p.key)).
		Commit()
	if err != nil {
		return err
	}
	if !response.Succeeded || len(response.Responses) != 2 || response.Responses[1].GetResponseRange() == nil {
		return fmt.Errorf("unexpected Txn response: succeeded %t, %d responses", response.Succeeded, len(response.Responses))
	}
	read := (*clientv3.GetResponse)(response.Responses[1].GetResponseRange())
	return errors.Join(recordWrite(response.Header.Revision, before), checkRange(read, p))
}

func checkRange(response *clientv3.GetResponse, p pair) error {
	kvs := response.Kvs
	if len(kvs) != 1 || response.Count != 1 || string(kvs[0].Key) != p.key || string(kvs[0].Value) != p.value {
		return fmt.Errorf("a Range response has the wrong key or value for %s", p.key)
	}
	return nil
}

// Checks a write's revision against the highest one that was acknowledged before the write was sent.
func recordWrite(revision, before int64) error {
	writes.Add(1)
	if revision <= before {
		return fmt.Errorf("a write has revision %d, expected more than %d", revision, before)
	}
	for highest := before; highest < revision && !acknowledged.CompareAndSwap(highest, revision); {
		highest = acknowledged.Load()
	}
	return nil
}
