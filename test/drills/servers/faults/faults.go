package main

import (
	"net/http"
	"os"
	"time"
)

func init() {
	http.HandleFunc("/do/crash", func(http.ResponseWriter, *http.Request) { os.Exit(1) })
	http.HandleFunc("/do/error", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) })
	http.HandleFunc("/do/slow", func(http.ResponseWriter, *http.Request) { time.Sleep(12 * time.Second) })
}
