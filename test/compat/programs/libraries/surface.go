// Uses the Go library's registration, documents and services.
// groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"reflect"
	"strconv"
	"strings"
	"syscall"
	"time"

	quorate "quorate/client"
)

// A call would still compile after some changes of a signature, but these assignments would not.
var (
	_ func(quorate.Config) (*quorate.Client, error)                     = quorate.New
	_ func(string) quorate.Instance                                     = quorate.InstanceFromEnv
	_ func(quorate.Instance) string                                     = quorate.Instance.Authority
	_ func(*quorate.Client) error                                       = (*quorate.Client).Register
	_ func(*quorate.Client, *http.Server) error                         = (*quorate.Client).ListenAndServe
	_ func(*quorate.Client, string) *quorate.Service                    = (*quorate.Client).Service
	_ func(*quorate.Client)                                             = (*quorate.Client).Close
	_ func(*quorate.Service, context.Context) (quorate.Instance, error) = (*quorate.Service).Pick
	_ func(*quorate.Service, quorate.Instance)                          = (*quorate.Service).Eject
	_ func(*quorate.Document[int]) int                                  = (*quorate.Document[int]).Value
	_ http.RoundTripper                                                 = (*quorate.Service)(nil)
	_ error                                                             = (*quorate.StatusError)(nil)

	_ func(context.Context, *quorate.Client, string, func([]byte) (int, error), string) (*quorate.Document[int], error) = quorate.Watch[int]
)

var (
	namespace, caFile = os.Args[1], os.Args[2]
	endpoint, token   = os.Getenv("QUORATE_ENDPOINTS"), os.Getenv("QUORATE_TOKEN")
	ctx               = context.Background()
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T any](actual, expected T) {
	if !reflect.DeepEqual(actual, expected) {
		panic(fmt.Sprintf("%+v is not %+v", actual, expected))
	}
}

func until(what string, probe func() bool) {
	for deadline := time.Now().Add(time.Minute); !probe(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("timed out waiting until " + what)
		}
	}
}

func text(response *http.Response, err error) string {
	check(err)
	defer response.Body.Close()
	equal(response.StatusCode, http.StatusOK)
	return string(must(io.ReadAll(response.Body)))
}

func api(method, path, body string) string {
	request := must(http.NewRequest(method, "http://"+endpoint+"/api/v1/"+path, strings.NewReader(body)))
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	return text(http.DefaultClient.Do(request))
}

func put(key, value string) {
	api("PUT", "documents/"+namespace+"/"+key, fmt.Sprintf(`{"value":{"text":%q}}`, value))
}

func count(service string) int {
	var list struct{ Instances []any }
	check(json.Unmarshal([]byte(api("GET", "services/"+namespace+"/"+service, "")), &list))
	return len(list.Instances)
}

func parse(body []byte) (int, error) { return strconv.Atoi(string(body)) }

func rejections() {
	var rejected error = &quorate.StatusError{Status: 404, Reason: "REASON", Message: "why"}
	equal(strings.Contains(rejected.Error(), "why"), true)
	_, err := quorate.New(quorate.Config{Token: "a", TokenFile: "b"})
	equal(err != nil, true)
	consumer := must(quorate.New(quorate.Config{}))
	defer consumer.Close()
	equal(consumer.Register() != nil, true)
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	_, err = quorate.Watch(canceled, consumer, namespace+"/missing", parse, "")
	equal(errors.Is(err, context.Canceled), true)

	me := quorate.Instance{Service: namespace + "/denied", Address: "127.0.0.1", Port: 9}
	client := must(quorate.New(quorate.Config{Instance: me, Token: "wrong"}))
	defer client.Close()
	_, watchErr := quorate.Watch(ctx, client, me.Service, parse, "")
	_, pickErr := client.Service(me.Service).Pick(ctx)
	for _, err := range []error{client.Register(), watchErr, pickErr} {
		var status *quorate.StatusError
		equal(errors.As(err, &status), true)
		equal([]any{status.Status, status.Reason != "", status.Message != ""}, []any{401, true, true})
	}
}

func instance() {
	equal(quorate.Instance{Address: "::1", Port: 80}.Authority(), "[::1]:80")
	me, port := quorate.InstanceFromEnv("a/b"), os.Getenv("PORT")
	equal([]string{me.Service, me.ID, me.Zone, me.Version}, []string{"a/b", "127.0.0.1-" + port, "eu-1", "1.2.3"})
	equal(me.Authority(), "127.0.0.1:"+port)
}

func connecting() {
	put("connect", "1")
	check(os.WriteFile("token", []byte(token+"\n"), 0o600))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(caFile)))
	for _, config := range []quorate.Config{
		{Endpoints: []string{endpoint}, Token: token},
		{Endpoints: []string{"127.0.0.1:1", "http://" + endpoint}, TokenFile: "token"},
		{TLS: &tls.Config{RootCAs: roots}},
	} {
		client := must(quorate.New(config))
		equal(must(quorate.Watch(ctx, client, namespace+"/connect", parse, "")).Value(), 1)
		client.Close()
	}
}

func documents() {
	put("limit", "1")
	log := must(os.Create("log"))
	client := must(quorate.New(quorate.Config{Logger: slog.New(slog.NewTextHandler(log, nil))}))
	limit := must(quorate.Watch(ctx, client, namespace+"/limit", parse, "cache"))
	equal(limit.Value(), 1)
	put("limit", "2")
	until("the change is applied", func() bool { return limit.Value() == 2 })
	put("limit", "many")
	until("the rejection is reported", func() bool {
		return strings.Contains(api("GET", "consumers/"+namespace+"/limit", ""), "invalid syntax")
	})
	equal(limit.Value(), 2)
	equal(strings.Contains(string(must(os.ReadFile("log"))), "invalid syntax"), true)
	client.Close()

	denied := must(quorate.New(quorate.Config{Token: "wrong"}))
	defer denied.Close()
	equal(must(quorate.Watch(ctx, denied, namespace+"/limit", parse, "cache")).Value(), 2)
}

func discovery() {
	name := namespace + "/web"
	first := quorate.Instance{
		Service: name, ID: "first", Address: "127.0.0.1", Port: 9, Zone: "eu-1", Version: "v1", Weight: 100,
		Metadata: map[string]string{"lane": "blue"},
	}
	consumer := must(quorate.New(quorate.Config{}))
	defer consumer.Close()
	_, err := consumer.Service(namespace + "/none").Pick(ctx)
	equal(errors.Is(err, quorate.ErrNoInstance), true)

	one := must(quorate.New(quorate.Config{Instance: first}))
	two := must(quorate.New(quorate.Config{Instance: quorate.Instance{Service: name, Address: "127.0.0.1", Port: 10}}))
	check(errors.Join(one.Register(), two.Register()))
	web := consumer.Service(name)
	equal(web == consumer.Service(name), true)
	picks := func() map[string]quorate.Instance {
		picked := map[string]quorate.Instance{}
		for range 10 {
			each := must(web.Pick(ctx))
			picked[each.ID] = each
		}
		return picked
	}
	second := picks()["127.0.0.1-10"]
	equal([]int{len(picks()), second.Weight}, []int{2, 100})
	web.Eject(second)
	equal(picks(), map[string]quorate.Instance{"first": first})
	one.Close()
	equal(count("web"), 1)
	two.Close()
	equal(count("web"), 0)
}

func serving() {
	me := quorate.InstanceFromEnv(namespace + "/served")
	client, ended := must(quorate.New(quorate.Config{Instance: me})), make(chan error)
	echo := func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.URL.Path) }
	go func() { ended <- client.ListenAndServe(&http.Server{Handler: http.HandlerFunc(echo)}) }()
	until("the server is registered", func() bool { return count("served") == 1 })
	caller := http.Client{Transport: client.Service(me.Service)}
	equal(text(caller.Get("http://served/hello")), "/hello")
	check(syscall.Kill(os.Getpid(), syscall.SIGTERM))
	check(<-ended)
	equal(count("served"), 0)
}

func main() {
	failed := 0
	run := func(name string, step func()) {
		defer func() {
			if cause := recover(); cause != nil {
				failed++
				fmt.Printf("FAIL %s: %q\n", name, fmt.Sprint(cause))
			}
		}()
		step()
		fmt.Println("ok", name)
	}
	run("errors", rejections)
	run("instance", instance)
	run("connecting", connecting)
	run("documents", documents)
	run("discovery", discovery)
	run("serving", serving)
	fmt.Println("end", failed)
}
