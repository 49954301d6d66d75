package driver

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"text/template"
)

func TestArithmetic(t *testing.T) {
	data := responseData{JSON: decodeJSON([]byte(`{"zero":0,"text":"7","id":18446744073709551615,
		"list":["a","b"]}`))}
	for text, want := range map[string]string{
		"{{add .JSON.zero 1}} {{sub .JSON.text 8}}": "1 -1",
		`{{add (trim " 1\n") 1}}`:                   "2",
		"{{mul 2 3}} {{div 7 2}} {{mod -1 3}}":      "6 3 2",
		"{{sub .JSON.id 1}}":                        "18446744073709551614",
		"{{index .JSON.list (sub 2 1)}}":            "b",
		"{{eq .JSON.text (add 3 4)}}":               "true",
		"{{add .JSON.missing 1}}":                   "",
		"{{div 1 0}}":                               "error",
		"{{add 1.5 1}}":                             "error",
	} {
		parsed := template.Must(template.New("").Funcs(templateFuncs()).Parse(text))
		got, err := fileTemplate{Template: parsed}.renderOptional(data)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestEachOperationHasItsOwnRequestID(t *testing.T) {
	ids := make(chan string, 4)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		ids <- r.Header.Get("Id")
	}))
	defer server.Close()
	s := open(t, `port: 1
headers: {Id: "{{.RequestID}}"}
get: &get {path: /, answers: [{is: ok}]}
put: {before: [*get], method: PUT, path: /, answers: [{is: ok}]}`, nil)
	for range 2 {
		c := dial(t, s, nodeAt(s, server.Listener.Addr()))
		if err := c.Put(t.Context(), "k", "1"); err != nil {
			t.Fatal(err)
		}
	}
	if a, b, c, d := <-ids, <-ids, <-ids, <-ids; a != b || c != d || a == c {
		t.Errorf("two operations of two requests each had the IDs %s, %s, %s, %s", a, b, c, d)
	}
}
