package apidraft

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

// draftOfPaths drafts an OpenAPI description with some paths, and a plain read and write.
func draftOfPaths(t *testing.T, paths string) (string, error) {
	t.Helper()
	return draftOf(t, "api.yaml", "openapi: 3.1.0\npaths:\n  /z: {get: {}, put: {}}\n"+paths)
}

func TestADraftFollowsItsDescription(t *testing.T) {
	body := func(mediaType, schema string) string {
		return fmt.Sprintf("  /a: {post: {requestBody: {content: {%q: {schema: %s}}}}}\n",
			mediaType, schema)
	}
	field := func(schema string) string {
		return body(jsonType, "{required: [x], properties: {x: "+schema+"}}")
	}
	parameter := func(p string) string { return "  /a: {get: {parameters: [" + p + "]}}\n" }
	const twoFields = "{required: [b], properties: {b: {type: integer}, c: {type: boolean}}}"
	for _, c := range []struct{ name, paths, want string }{
		{"a path's server", "  /a: {servers: [{url: '/v2/'}], get: {}}\n", "{path: /v2/a}"},
		{"a media type", body("application/merge-patch+json", twoFields),
			`type: "application/merge-patch+json", json: {b: $number, c: $flag?}}`},
		{"a form", body(formType, twoFields), "path: /a, form: {b: $number, c: $flag?}}"},
		{"a multipart form", body("multipart/form-data", twoFields),
			"type: multipart/form-data, form: {b: $number, c: $flag?}}"},
		{"a text", body("text/plain", "{}"), "type: text/plain, body: $name}"},
		{"headers", parameter("{name: X-Shop, in: header, required: true}, {name: X-Trace, in: header}"),
			"headers: {X-Shop: $name}}"},
		{"an object in the query",
			parameter("{name: o, in: query, required: true, schema: " + twoFields + "}"),
			"query: {b: $number, c: $flag?}}"},
		{"a deep object", parameter("{name: o, in: query, style: deepObject, schema: " + twoFields + "}"),
			`query: {"o[b]": $number?, "o[c]": $flag?}}`},
		{"const", field("{const: apps.example/v7}"), "x: [apps.example/v7]"},
		{"an example", field("{example: '@every 6h'}"), `x: ["@every 6h"]`},
		{"exclusive bounds", field("{type: integer, exclusiveMinimum: 9, maximum: 12}"),
			"x: [10, 11, 12]"},
		{"the old exclusive bounds", field("{type: number, maximum: 2, exclusiveMaximum: true}"),
			"x: [1, 0, -1]"},
		{"a length", field("{minLength: 7}"), "x: [alphaxx, betaxxx, gammaxx]"},
		{"a pattern", field(`{pattern: '^[A-Z]{2}-\d+$'}`), "x: [AA-1, BA-1, CA-1]"},
		{"a nullable number", field("{anyOf: [{type: 'null'}, {type: integer}]}"), "json: {x: $number}}"},
		{"alternatives",
			body(jsonType, "{properties: {b: {}, c: {}}, oneOf: [{required: [c]}, {required: [b]}]}"),
			"json: {b: $name?, c: $name2}}"},
		{"an example of the body",
			body(jsonType, "{example: {c: oak}, required: [b], properties: {b: {}, c: {}}}"),
			"json: {b: $name, c: $c}}"},
		{"an optional URL",
			body(jsonType, "{properties: {name: {}, hook: {required: [url], properties: {url: {}}}}}"),
			"post-a: {method: POST, path: /a, json: {name: $name}}"},
		{"the order of the fields", body(jsonType, "{properties: {z: {}, "+levels(9, "fTHIS: {}, ")+"}}"),
			"f6: $name7?, f7: $name8?}}"},
		{"an ID in Location",
			"  /a: {post: {responses: {201: {headers: {Location: {}}}}}}\n  /a/{id}: {get: {}}\n",
			`capture: {a: "header:location"}}`},
		{"a status to poll", "  /a: {post: {responses: {202: {headers: {Location: {}}}}}}\n",
			"poll: {}}"},
		{"a login", "  /a: {get: {security: [{k: []}]}}\n" +
			"components: {securitySchemes: {k: {type: apiKey, in: header, name: X-Key}}}\n",
			`headers: {X-Key: "{{with .Options.token}}{{.}}{{end}}"}`},
		{"a broken operation", body(jsonType, `{$ref: "#/nothing"}`),
			`skipped POST /a: the $ref "#/nothing" leads nowhere`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := draftOfPaths(t, c.paths)
			wantLines(t, got, err, c.want)
		})
	}
}

// Each key of a description gets a value of a wrong type in turn.
func TestAMistakeSpoilsOnlyItsOperation(t *testing.T) {
	const operation = `  /a/{id}: {parameters: [{name: id, in: path}], post: {operationId: x,
    parameters: [{name: q, in: query, example: 1, schema: {type: array, items: {enum: [a]}}}],
    security: [{k: []}],
    responses: {200: {headers: {Location: {}}, content: {a/json: {schema: {}}}}},
    requestBody: {content: {application/json: {schema: {required: [b], allOf: [{minLength: 1}],
      properties: {b: {oneOf: [{minimum: 1}, {pattern: a}]}}}}}}}}
`
	keys := regexp.MustCompile(`\w+: `).FindAllStringIndex(operation, -1)
	rng := rand.New(rand.NewPCG(1, 1))
	for _, at := range keys {
		wrong := pick(rng, "null", "7", "[]", "[null]", "{}", "'('", "{$ref: '#'}", "-1e99")
		got, err := draftOfPaths(t, operation[:at[1]]+wrong+", x-was: "+operation[at[1]:])
		wantLines(t, got, err, "put-z: {method: PUT, path: /z}")
	}
}

func TestADraftFollowsTheJSONOfProtobuf(t *testing.T) {
	got, err := draftOf(t, "a.proto", `syntax = "proto3";
package p;
import "google/protobuf/struct.proto";
message Author { string name = 1; }
message Book {
  Author Author = 1;
  map<int32, bool> pages = 2;
  google.protobuf.ListValue notes = 3;
  oneof cover { string color = 4; int32 picture = 5; }
}
service S { rpc Put(Book) returns (Book); rpc Get(Author) returns (Book); }`)
	wantLines(t, got, err, `pages: [{"1": true}]`, "notes: [[alpha], [beta]]",
		"json: {Author: $author?, pages: $pages?, notes: $notes?, color: $name?}}")
	if strings.Contains(got, "picture") {
		t.Errorf("a request may have both fields of a oneof:\n%s", got)
	}
}
