// Gateway passes each HTTP request on to the next of the addresses in its first argument.
package main

import (
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
)

func main() {
	hosts := strings.Split(os.Args[1], ",")
	var next atomic.Int64
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: hosts[int(next.Add(1))%len(hosts)]})
	}}
	log.Print("gateway to ", hosts)
	log.Fatal(http.ListenAndServe(":8000", proxy))
}
