// Leaky is a store of one node that shows every secret it has, in its log and in its errors. Its
// tokens expire quickly, and it crashes after a while, unless it has the argument --stay.
//
// Its first argument is the address to listen on, and its first line is the address that it got.
package main

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
)

type store struct {
	mu       sync.Mutex
	values   map[string][]byte
	requests int
	token    string
}

func main() {
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		panic(err)
	}
	fmt.Println(listener.Addr())
	fmt.Println(spelled(settings()))
	panic(http.Serve(listener, &store{values: map[string][]byte{}}))
}

// settings returns the arguments and the variables that begin with LEAKY.
func settings() string {
	all := os.Args[2:]
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "LEAKY") {
			all = append(all, variable)
		}
	}
	return strings.Join(all, " ")
}

// spelled returns text as it is and in the usual encodings.
func spelled(text string) string {
	quoted, _ := json.Marshal(text)
	all := []string{text, string(quoted), url.QueryEscape(text)}
	for _, pad := range []string{"", "a", "ab"} {
		all = append(all, base64.StdEncoding.EncodeToString([]byte(pad+text)))
	}
	return strings.Join(all, " ")
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request, _ := httputil.DumpRequest(r, true)
	body, _ := io.ReadAll(r.Body)
	fmt.Println(spelled(r.URL.String() + " " + string(body)))
	if hangs := s.respond(w, r, request, body); hangs {
		<-r.Context().Done()
	}
}

func (s *store) respond(w http.ResponseWriter, r *http.Request, request, body []byte) (hangs bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.URL.Path == "/login" {
		// Nobody can hide a token whose response was lost. So only the first token is logged before a
		// client has sent it, and it is issued until then.
		sum := sha256.Sum256(fmt.Append(nil, s.requests))
		if s.token = fmt.Sprintf("%x+/%x", sum[:6], sum[6:12]); s.requests == 0 {
			fmt.Println("issued", spelled(s.token))
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"session": s.token})
		return false
	}
	value, found := s.values[r.URL.Path]
	switch s.requests++; {
	case s.requests%4 == 2 || r.FormValue("s") != s.token:
		http.Error(w, spelled(r.FormValue("s"))+" has expired", http.StatusUnauthorized)
	case r.URL.Path == "/status":
		fmt.Fprint(w, "leader")
	case s.requests > 120 && !slices.Contains(os.Args, "--stay"):
		fmt.Println("panic:", s.token, settings())
		os.Exit(2)
	case s.requests%5 == 0:
		echoes := []string{string(request), settings(), s.token}
		http.Error(w, spelled(echoes[s.requests/5%3]), http.StatusInternalServerError)
	case s.requests%7 == 0:
		panic(http.ErrAbortHandler)
	case s.requests%11 == 0:
		return true
	case r.Method == http.MethodPut:
		s.values[r.URL.Path] = body
	case found:
		_, _ = w.Write(value)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
	return false
}
