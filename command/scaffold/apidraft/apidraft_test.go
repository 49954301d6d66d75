package apidraft

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// draftOf saves files, given as names and texts, and drafts the first. The draft must load. The
// result is its summary and its section.
func draftOf(t *testing.T, files ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	save := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	for i := 0; i < len(files); i += 2 {
		save(files[i], files[i+1])
	}
	d, err := From([]string{filepath.Join(dir, files[0])}, dir)
	if err != nil {
		return "", err
	}
	cfg := config.Default()
	cfg.System = save("store.yaml", "name: store\nport: 80\n"+d.Status+d.LoginKeys(false)+d.Section)
	if _, _, err := (catalog.Catalog{}).ChooseSystem(&cfg); err != nil {
		t.Fatalf("%v in\n%s", err, d.Section)
	}
	return d.Summary + "\n" + d.LoginKeys(false) + d.Section, nil
}

func wantLines(t *testing.T, draft string, err error, lines ...string) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range lines {
		if !strings.Contains(draft, line+"\n") {
			t.Errorf("no line ends with %q in:\n%s", line, draft)
		}
	}
}

const swagger = `swagger: 2.0
info: {title: t, version: 1.0}
basePath: /v1
paths:
  /trees:
    get:
      parameters: [{name: kind, in: query, type: string, enum: [oak, "no"]}]
      responses: {200: {description: ok}}
    post:
      parameters: [{name: body, in: body, schema: {$ref: "#/definitions/Tree"}}]
      responses: {201: {description: ok, schema: {$ref: "#/definitions/Tree"}}}
  /trees/{id}:
    delete:
      operationId: fell
      parameters: [{name: id, in: path, required: true, type: string}]
      responses: {200: {description: ok}}
  /hooks:
    put:
      parameters:
      - {name: b, in: body, schema: {required: [callbackUrl], properties: {callbackUrl: {}}}}
      responses: {200: {description: ok}}
  /peers: {post: {responses: {200: {description: ok}}}}
  /shutdown: {post: {responses: {200: {description: ok}}}}
  /password: {put: {responses: {200: {description: ok}}}}
  /seeds: {get: {operationId: dequeue, responses: {200: {description: ok}}}}
  /watch: {get: {responses: {200: {description: ok}}}}
definitions:
  Tree:
    required: [height]
    properties:
      id: {type: string, readOnly: true}
      height: {type: integer, minimum: 3}
      parent: {$ref: "#/definitions/Tree"}
      place: {type: string, example: $park}
`

func TestADraftFromSwagger(t *testing.T) {
	asOnWindows := "\ufeff" + strings.ReplaceAll(swagger, "\n", "\r\n")
	for _, text := range []string{swagger, asOnWindows} {
		got, err := draftOf(t, "api.yaml", text)
		wantLines(t, got, err, `kind: [oak, "no"]`, "height: [3, 4, 5, 8]", "place: [$park]",
			"{method: POST, path: /v1/trees, json: {height: $height, parent: $parent?, place: $place?}, "+
				"capture: {tree: id}}",
			"fell: {method: DELETE, path: /v1/trees/$tree}",
			"get-v1-trees: {path: /v1/trees, query: {kind: $kind?}}",
			"json: {callbackUrl: $name}} # it takes a URL or a command",
			"/v1/peers} # it may change the members", "/v1/shutdown} # it may stop a node",
			"/v1/password} # it may change the login", "/v1/watch} # it streams")
		if _, reads, _ := strings.Cut(got, "  reads:"); strings.Contains(reads, "dequeue") {
			t.Errorf("dequeue is a read in:\n%s", got)
		}
	}
}

const service = `syntax = "proto3";
package shop;
import "item.proto";
import "google/protobuf/timestamp.proto";
service Shop {
  rpc CreateItem(Item) returns (Item);
  rpc ItemDrop(Ref) returns (Ref);
  rpc GetItem(Ref) returns (Item);
  rpc Changes(Ref) returns (stream Item);
}
message Ref { uint64 id = 1; google.protobuf.Timestamp at = 2; Force force = 3; }
message Force {}
`

const item = `syntax = "proto3";
package shop;
message Item { uint64 id = 1; bytes key = 2; Size size = 3; map<string, bool> tags = 4; }
enum Size { SMALL = 0; LARGE = 1; }
`

func TestADraftFromProtoFiles(t *testing.T) {
	got, err := draftOf(t, "shop.proto", service, "item.proto", item)
	wantLines(t, got, err, "protos: [shop.proto]", "size: [SMALL, LARGE]",
		"tags: [{alpha: true}]",
		"json: {id: $id, key: $byte, size: $size?, tags: $tags?}, capture: {item: id}}",
		"item-drop: {grpc: shop.Shop/ItemDrop, json: {id: $item, at: $time?, force: $force?}}",
		"force: [{}]", "# it streams")
	got, err = draftOf(t, "shop.proto", service)
	wantLines(t, got, err, "were not found: [item.proto]", "# [item.proto]",
		"# protos: [shop.proto]")
}

func TestOnlyLocalReferencesAreRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the reference was fetched")
	}))
	defer server.Close()
	const description = `{"openapi": "3.0.0", "paths": {"/a": {"get": {}, "put": {"requestBody":
		{"content": {"application/json": {"schema": {"$ref": %q}}}}}}}}`
	got, err := draftOf(t, "api.json", fmt.Sprintf(description, "b.yaml"), "b.yaml", "type: boolean")
	wantLines(t, got, err, "put-a: {method: PUT, path: /a, json: $flag}")
	for _, text := range []string{fmt.Sprintf(description, server.URL+"/b.yaml"),
		strings.Replace(swagger, "#/definitions/Tree", server.URL+"/b.yaml", 1)} {
		if got, err := draftOf(t, "api.yaml", text); !strings.Contains(fmt.Sprint(got, err),
			"fetches nothing") {
			t.Errorf("got %s, %v", got, err)
		}
	}
}

func TestADraftLoadsWhateverTheNamesAre(t *testing.T) {
	names := []string{"id", "$ref2", "{{.X}}", "a: b", "unique", "7up", "ü", "no", "a\nb", "#", "s3",
		"_", "queueId", "name", "a'b\"", strings.Repeat("long", 30)}
	type object = map[string]any
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		name := func() string { return names[rng.IntN(len(names))] }
		self := object{"$ref": "#/components/schemas/T"}
		schema := func() any {
			return []any{object{"type": "string", "example": name()}, object{"enum": []any{name(), nil}},
				object{"type": "array", "items": self}, self, object{"type": "integer"}}[rng.IntN(5)]
		}
		content := object{"content": object{"application/json": object{"schema": self}}}
		paths := object{"/z": object{"get": object{}, "put": object{}}}
		for range 4 {
			op := object{"operationId": name(), "requestBody": content,
				"responses":  object{"200": content},
				"parameters": []any{object{"name": name(), "in": "query", "schema": schema()}}}
			paths["/"+name()+"/{id}"+name()] = object{"post": op}
		}
		required := name()
		part := func() any { return object{"properties": object{name(): schema()}} }
		text, err := json.Marshal(object{"openapi": "3.0.0", "paths": paths,
			"components": object{"schemas": object{"T": object{"required": []string{required},
				"allOf":      []any{part(), part()},
				"properties": object{required: schema(), name(): schema(), name(): schema()}}}}})
		if err == nil {
			_, err = draftOf(t, "api.json", string(text))
		}
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}
