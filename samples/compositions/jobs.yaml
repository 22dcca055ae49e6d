# A queue of jobs for any number of workers. One operation stores the result of a job and removes the job from the queue.
# Only the worker that has the job can call it, so each job has one result.
apiVersion: csmr/v3
kind: Composition
metadata: {name: jobs, version: 1}

services:
  jobs: {machine: queue, settings: {leaseSecondsDefault: 30, attemptsMax: 3}}
  results: {machine: kv, settings: {valueBytesMax: 65536}}

compose:
  work:
    extend: jobs
    operations:
      finish:
        summary: Ends a job and stores its result, if the caller still has the job.
        in: {queue: string, job: long, token: long, name: string, result: {type: json, bytesMax: 65536}}
        steps:
          - {id: done, call: jobs.complete, with: {queue: $in.queue, job: $in.job, token: $in.token}}
          - {id: put, call: results.put, with: {key: $in.name, value: $in.result}, when: $done.ok}
        return: {ok: $done.ok, version: $put.version}

      submit:
        summary: Puts a job in, unless one of this name is there or has its result.
        in: {queue: string, name: {type: string, bytesMax: 256}, body: json}
        steps:
          - {id: known, call: results.get, with: {key: $in.name}}
          - id: put
            call: jobs.enqueue
            with: {queue: $in.queue, body: {name: $in.name, body: $in.body}, id: $in.name}
            when: {equals: [$known.version, null]}
        return: {job: $put.job, isNew: {$equals: [$put.isNew, true]}, result: $known.value}

      enqueue: {remove: "use submit"}
      complete: {remove: "use finish"}

  api:
    add:
      - {from: work}
      - {from: results, only: [get], rename: {get: result}}

expose: [api]
