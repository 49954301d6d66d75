# The finished system file of docs/TUTORIAL.md: etcd over its JSON gateway.
name: tutorial
compose:
  file: compose.yaml
  nodes: [etcd1, etcd2, etcd3]
node:
  data: /data
port: 2379
reads: linearizable
get:
  method: POST
  path: /v3/kv/range
  body: '{"key":"{{b64 .Key}}"}'
  answers:
    - {status: [200], when: "{{not .JSON.kvs}}", is: absent}
    - {status: [200], is: ok}
  value: "{{range .JSON.kvs}}{{unb64 .value}}{{end}}"
put:
  method: POST
  path: /v3/kv/put
  body: '{"key":"{{b64 .Key}}","value":"{{b64 .Value}}"}'
  answers: [{status: [200], is: ok}]
