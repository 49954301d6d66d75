binary: broker
options: {bug: ""}
node:
  data: /data
  args: ["-bug={{.Options.bug}}"]
  first_args: [-bootstrap]
port: 8000
status: {path: /status, answers: [{status: [200], is: ok}], leader: n1}
errors: [{status: [503], is: fail}]
workloads:
  log:
    append:
      method: POST
      path: /logs/{{.Key}}
      body: "{{.Value}}"
      answers: [{status: [200], is: ok}]
      offset: "{{.JSON.offset}}"
    read:
      path: /logs/{{.Key}}?from={{.Offset}}
      answers: [{status: [200], is: ok}]
      items: "{{json .JSON}}"
      item: {offset: "{{.Item.offset}}", value: "{{.Item.body}}"}
