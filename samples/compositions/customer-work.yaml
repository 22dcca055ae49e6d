# A work queue. The jobs of one customer run one at a time, in their order. Those of different customers run side by side.
apiVersion: csmr/v3
kind: Composition
metadata: {name: customer-work, version: 1}

services:
  jobs: {machine: queue, settings: {attemptsMax: 10}}

compose:
  api:
    extend: jobs
    operations:
      submit:
        summary: Puts a job behind the other jobs of its customer.
        in: {customer: string, task: json, priority: {type: long, optional: true}}
        steps:
          - id: put
            call: jobs.enqueue
            with: {queue: work, body: {customer: $in.customer, task: $in.task}, orderKey: $in.customer, priority: $in.priority}

      enqueue: {remove: "use submit"}

expose: [api]
