openapi: 3.0.3
info: {title: jobboard, version: "1"}
paths:
  /queues:
    get: {operationId: listQueues, responses: &ok {"200": {description: the result}}}
    post:
      operationId: createQueue
      requestBody: {content: {application/json: {schema: {required: [name], properties: {name: &text {type: string}, capacity: &number {type: integer}}}}}}
      responses: &created
        "201": {description: the new object, content: {application/json: {schema: {properties: {id: *text}}}}}
  /queues/{id}:
    parameters: &id [{name: id, in: path, required: true, schema: *text}]
    get: {operationId: getQueue, responses: *ok}
    patch:
      operationId: changeQueue
      requestBody: {content: {application/json: {schema: {properties: {name: *text, capacity: *number, paused: &flag {type: boolean}}}}}}
      responses: *ok
    delete: {operationId: deleteQueue, parameters: [{name: force, in: query, schema: *flag}], responses: *ok}
  /queues/{id}/backlog:
    parameters: *id
    get: {operationId: getBacklog, parameters: [{name: limit, in: query, schema: {type: integer, minimum: 1}}], responses: *ok}
  /queues/{id}/jobs:
    parameters: *id
    post:
      operationId: submitJob
      requestBody: {content: {application/json: {schema: {required: [title], allOf: [$ref: "#/components/schemas/Job"]}}}}
      responses: *created
  /jobs:
    get:
      operationId: listJobs
      parameters:
        - {name: queue, in: query, schema: *text}
        - {name: state, in: query, schema: {type: string, enum: [pending, running, done, failed]}}
        - {name: label, in: query, schema: *text}
      responses: *ok
  /jobs/{id}:
    parameters: *id
    get: {operationId: getJob, responses: *ok}
    patch: {operationId: changeJob, requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}, responses: *ok}
    delete: {operationId: deleteJob, responses: *ok}
  /jobs/{id}/finish:
    parameters: *id
    post: {operationId: finishJob, requestBody: {content: {application/json: {schema: {properties: {error: *text}}}}}, responses: *ok}
  /workers:
    get: {operationId: listWorkers, responses: *ok}
    post: {operationId: addWorker, requestBody: {content: {application/json: {schema: {required: [name], properties: {name: *text}}}}}, responses: *created}
  /workers/{id}:
    parameters: *id
    delete: {operationId: deleteWorker, responses: *ok}
  /workers/{id}/claim:
    parameters: *id
    post: {operationId: claimJob, requestBody: {content: {application/json: {schema: {properties: {queue: *text}}}}}, responses: *ok}
  /settings:
    get: {operationId: getSettings, responses: *ok}
    patch:
      operationId: changeSettings
      requestBody: {content: {application/json: {schema: {properties: {default_priority: *number, max_attempts: *number, max_claims: *number, keep_finished: *number}}}}}
      responses: *ok
  /load:
    get: {operationId: getLoad, parameters: [{name: worker, in: query, schema: *text}], responses: *ok}
  /status:
    get: {operationId: getStatus, responses: *ok}
  /transfer:
    post: {operationId: transferLeadership, parameters: [{name: to, in: query, required: true, schema: *text}], responses: *ok}
components:
  schemas:
    Job: {properties: {title: *text, priority: *number, labels: {type: object, additionalProperties: *text}}}
