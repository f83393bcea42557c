// The contract's test program. ../../program.ts describes its commands and its server.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	quorate "quorate/client"
)

type command struct {
	Command, Service, ID, Token, CacheDir, Name, File, Path, How string
	Server                                                       string
	Endpoints                                                    []string
	Times, Calls, Errors                                         int
	GraceMs, TimeoutMs                                           time.Duration
}

var (
	background = context.Background()
	client     *quorate.Client
	id         string
	documents  = map[string]*quorate.Document[string]{}
	resumed    = make(chan struct{})
	unlisten   func()
	heardMu    sync.Mutex
	heard      = []string{}
	finished   = []string{}
)

func main() {
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); ; {
		var c command
		if in.Decode(&c) != nil {
			return
		}
		if result, err := run(c); err != nil {
			_ = out.Encode(map[string]any{"error": err.Error(), "reason": reasonOf(err)})
		} else {
			_ = out.Encode(map[string]any{"result": result})
		}
	}
}

func reasonOf(err error) string {
	var rejected *quorate.StatusError
	switch {
	case errors.As(err, &rejected):
		return rejected.Reason
	case errors.Is(err, quorate.ErrUnreachable):
		return "UNREACHABLE"
	case errors.Is(err, quorate.ErrNoInstance):
		return "NO_INSTANCE"
	}
	return ""
}

func parse(body []byte) (string, error) {
	if strings.HasPrefix(string(body), "invalid") {
		return "", errors.New("the value is invalid")
	}
	return string(body), nil
}

func run(c command) (result any, err error) {
	switch c.Command {
	case "connect":
		config := quorate.Config{Endpoints: c.Endpoints, Token: c.Token, CacheDir: c.CacheDir}
		if config.Grace = c.GraceMs * time.Millisecond; c.Service != "" {
			config.Instance = quorate.InstanceFromEnv(c.Service)
		}
		if me := &config.Instance; c.ID != "" {
			me.ID, me.Weight, me.Metadata = c.ID, 7, map[string]string{"tier": "gold"}
		}
		held, id = nil, config.Instance.ID
		client, err = quorate.New(config)
	case "id":
		result = id
	case "register":
		err = client.Register()
	case "watch":
		if documents[c.Name], err = quorate.Watch(background, client, c.Name, parse, c.File); err == nil {
			result = documents[c.Name].Value()
		}
	case "value":
		result = documents[c.Name].Value()
	case "unwatch":
		documents[c.Name].Close()
	case "listen":
		listen(documents[c.Name])
	case "unlisten":
		unlisten()
	case "heard":
		heardMu.Lock()
		defer heardMu.Unlock()
		result = heard
	case "finished":
		heardMu.Lock()
		defer heardMu.Unlock()
		result = finished
	case "resume":
		close(resumed)
	case "follow":
		held = map[string]*quorate.Service{c.Name: client.Service(c.Name)}
	case "pick":
		return pick(c)
	case "call":
		return call(c)
	case "count":
		client.Count(c.Calls, c.Errors)
	case "serve":
		go serve(c.Server)
	case "drain":
		err = client.Drain(background)
	case "close":
		ctx, cancel := context.WithTimeout(background, cmp.Or(c.TimeoutMs*time.Millisecond, time.Hour))
		defer cancel()
		log.Print("closed: ", client.Shutdown(ctx, nil))
	case "threads":
		stacks := make([]byte, 1<<20)
		frames := regexp.MustCompile(`(?m)^(quorate/client|net/http)\..*`)
		result = append([]string{}, frames.FindAllString(string(stacks[:runtime.Stack(stacks, true)]), -1)...)
	case "end":
		end(c.How)
	default:
		panic("unknown command " + c.Command)
	}
	return result, err
}

func listen(document *quorate.Document[string]) {
	unlisten = document.OnChange(func(value string) error {
		heardMu.Lock()
		heard = append(heard, document.Value())
		heardMu.Unlock()
		if value == "unusable" {
			panic("the listener failed")
		} else if value == "slow" {
			<-resumed
		}
		heardMu.Lock()
		defer heardMu.Unlock()
		finished = append(finished, value)
		return nil
	})
}

var held map[string]*quorate.Service

func pick(c command) (ids []string, err error) {
	for range c.Times {
		service := held[c.Name]
		if service == nil {
			service = client.Service(c.Name)
		}
		peer, err := service.Pick(background)
		if err != nil {
			return nil, err
		}
		ids = append(ids, peer.ID)
	}
	return ids, nil
}

func call(c command) (string, error) {
	caller := http.Client{Transport: client.Service(c.Name), Timeout: c.TimeoutMs * time.Millisecond}
	if os.Getenv("CALLER") == "Transport" {
		base := &http.Transport{DialContext: (&net.Dialer{Timeout: caller.Timeout}).DialContext}
		base.ResponseHeaderTimeout = caller.Timeout
		caller = http.Client{Transport: client.Service(c.Name).Transport(base)}
	}
	res, err := caller.Get("http://localhost" + c.Path)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		err = errors.New(res.Status)
	}
	return string(body), err
}

func serve(name string) {
	server := &http.Server{Handler: http.HandlerFunc(handle)}
	if name == "HTTP/2" {
		server.Protocols = new(http.Protocols)
		server.Protocols.SetUnencryptedHTTP2(true)
	}
	if err := client.ListenAndServe(server); err != nil {
		log.Fatal(err)
	}
	os.Exit(0)
}

func handle(w http.ResponseWriter, r *http.Request) {
	log.Print("handling ", r.URL.RawQuery)
	status, _ := strconv.Atoi(cmp.Or(r.FormValue("status"), "200"))
	ms, _ := strconv.Atoi(r.FormValue("ms"))
	send := func() {
		_, _ = io.WriteString(w, ".")
		w.(http.Flusher).Flush()
	}
	switch r.FormValue("mode") {
	case "throw":
		panic("the handler failed")
	case "break":
		send()
		panic("the body failed")
	case "read":
		_, _ = io.ReadAll(r.Body)
		w.WriteHeader(http.StatusInternalServerError)
	case "wait":
		<-r.Context().Done()
	case "stream":
		for ; ms > 0 && r.Context().Err() == nil; ms -= 200 {
			send()
			time.Sleep(200 * time.Millisecond)
		}
	case "decode":
		_ = json.NewDecoder(r.Body).Decode(new(any))
		fallthrough
	default:
		time.Sleep(time.Duration(ms) * time.Millisecond)
		w.WriteHeader(status)
		send()
	}
}

func end(how string) {
	switch how {
	case "orderly":
		_ = client.Shutdown(background, nil)
	case "failure":
		_ = client.Shutdown(background, errors.New("a secret"))
	case "uncaught":
		defer client.Close()
		panic("a secret")
	case "close":
		client.Close()
	}
	os.Exit(0)
}
