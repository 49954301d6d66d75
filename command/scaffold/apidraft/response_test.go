package apidraft

import "testing"

func TestADraftFollowsTokensAndMakesUpNone(t *testing.T) {
	draft, err := draftOf(t, "api.yaml", `openapi: 3.0.3
paths:
  /orders:
    post: {operationId: addOrder}
    get:
      operationId: listOrders
      parameters:
        - {name: pageToken, in: query, schema: {type: string}}
        - {name: done, in: query, schema: {type: boolean}}
      responses:
        "200":
          headers: {ETag: {}, X-Total-Count: {}, X-Request-Id: {}, X-RateLimit-Limit: {}}
          content:
            application/json:
              schema:
                properties:
                  orders: {type: array}
                  meta: {properties: {next: {type: string}}}
  /notes:
    get: {operationId: listNotes, parameters: [{name: cursor, in: query, schema: {type: string}}]}
`)
	wantLines(t, draft, err, "list-notes: {path: /notes}", "list-orders: {path: /orders, query: "+
		"{done: $flag?}, next_page: {pageToken: meta.next}, response_headers: [X-Total-Count]}")

	draft, err = draftOf(t, "api.proto", `syntax = "proto3";
service Shop {
  rpc AddOrder(Empty) returns (Empty);
  rpc ListOrders(Query) returns (Orders);
}
message Empty {}
message Position { string page_token = 1; }
message Query { Position page = 1; }
message Orders { repeated string orders = 1; string next_page_token = 2; }
`)
	wantLines(t, draft, err, "json: {page: {}}, next_page: {page.page_token: next_page_token}}")
}
