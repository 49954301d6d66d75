package apidraft

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
)

type members = map[string]any

func pick[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// randomHost returns a text that names a host, and a part of it that no draft may have.
func randomHost(rng *rand.Rand) (text, trace string) {
	name := fmt.Sprintf("zq%d", rng.IntN(1000))
	ip := fmt.Sprintf("192.0.2.%d", rng.IntN(256))
	encoded := base64.StdEncoding.EncodeToString([]byte("https://" + name + ".invalid"))
	form := pick(rng, [][2]string{
		{"https://" + name + ".invalid/a", name}, {"tcp://" + name, name}, {"//" + name, name},
		{name + ".invalid", name}, {name + ".テスト", name}, {name + ":8443", name},
		{"ann@" + name, name}, {`\\` + name + `\share`, name}, {ip, ip}, {ip + "/24", ip},
		{"2001:db8::7", "db8"}, {"[2001:db8:0:0:0:0:0:7]", "db8"}, {"LocalHost", "LocalHost"},
		{url.QueryEscape("tcp://" + name), name}, {encoded, encoded},
	}...)
	if form[0] == encoded {
		return encoded, encoded
	}
	around := pick(rng, "%s", "%s", "see %s now", "a=1;to=%s", `{"to":"%s"}`)
	return fmt.Sprintf(around, form[0]), form[1]
}

// bury returns a value that has v somewhere.
func bury(rng *rand.Rand, v any) any {
	if text, ok := v.(string); ok && rng.IntN(4) == 0 {
		v = members{text: 1}
	}
	for range rng.IntN(4) {
		v = pick[any](rng, []any{"oak", v}, members{"a": v, "b": 2})
	}
	return v
}

// schemaWith returns a schema that has v as a value, at some depth.
func schemaWith(rng *rand.Rand, v any) members {
	s := pick(rng, members{"example": v}, members{"example": v, "type": "object"},
		members{"enum": []any{"oak", v}}, members{"examples": []any{v}},
		members{"default": v}, members{"const": []any{v}})
	for range rng.IntN(4) {
		s = pick(rng, members{"type": "array", "items": s}, members{"additionalProperties": s},
			members{"allOf": []any{s}}, members{"oneOf": []any{s}}, members{"properties": members{"p": s}},
			members{"properties": members{"p": s}, "required": []any{"p"}})
	}
	return s
}

// Not even a comment has the host, since the user may enable it.
func TestNoDraftHasAHostFromItsDescription(t *testing.T) {
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 0))
		host, trace := randomHost(rng)
		schema := schemaWith(rng, bury(rng, host))
		parameter := members{"name": "p", "in": pick(rng, "query", "path", "header")}
		op := members{"parameters": []any{parameter}}
		doc := members{"paths": members{"/a": members{"get": members{}, "put": members{}},
			"/b/{p}": members{"put": op}}}
		if rng.IntN(2) == 0 {
			doc["swagger"], parameter["type"], parameter["enum"] = "2.0", "string", []any{"oak", host}
			op["parameters"] = []any{parameter, members{"name": "b", "in": "body", "schema": schema}}
		} else {
			doc["openapi"], parameter["example"] = "3.1.0", bury(rng, host)
			parameter["schema"] = schemaWith(rng, host)
			op["requestBody"] = members{"content": members{"application/json": members{"schema": schema}}}
			doc["servers"] = []any{members{"url": "/via/{to}",
				"variables": members{"to": members{"default": "zq.invalid"}}}}
		}
		text, err := json.Marshal(doc)
		if err != nil {
			t.Fatal(err)
		}
		got, err := draftOf(t, "api.json", string(text))
		if err != nil || strings.Contains(got, trace) || strings.Contains(got, "zq") {
			t.Fatalf("seed %d: got %v and\n%s\nfor %s", seed, err, got, text)
		}
	}
}

func TestOtherExamplesStayInTheDraft(t *testing.T) {
	got, err := draftOf(t, "api.yaml", `openapi: 3.0.0
servers: [{url: "https://shop.invalid/shop.v1"}]
paths:
  /a:
    get: {parameters: [{name: to, in: query, schema: {enum: [ann@shop.invalid, all]}}]}
    put:
      parameters:
      - {name: q, in: query, schema: {enum: ["read:all", v1.2, a/b, "2020-01-02T03:04:05Z", 1.5]}}
    post:
      parameters: [{name: target, in: query, required: true, schema: {const: "https://a.invalid"}}]
`)
	wantLines(t, got, err, "to: [all]", `q: ["read:all", v1.2, a/b, "2020-01-02T03:04:05Z", 1.5]`,
		"get-shop-v1-a: {path: /shop.v1/a, query: {to: $to?}}",
		"{target: $name}} # it takes a URL or a command")
}

func TestADraftHasNoValueFromAProtoFile(t *testing.T) {
	got, err := draftOf(t, "a.proto", `syntax = "proto2";
message M { required string to = 1 [default = "zq.invalid"]; }
service S { rpc Put(M) returns (M); rpc Get(M) returns (M); }`)
	wantLines(t, got, err, "put: {grpc: S/Put, json: {to: $name}}")
	if strings.Contains(got, "zq") {
		t.Errorf("the draft has the host:\n%s", got)
	}
}
