# Recurring jobs for any number of workers. One operation ends a run and stores its report, so each run has exactly one report.
apiVersion: csmr/v3
kind: Composition
metadata: {name: nightly, version: 1}

services:
  plans: {machine: schedule}
  reports: {machine: log}

compose:
  runs:
    extend: plans
    operations:
      finish:
        summary: Ends a run and stores its report, if the caller still has the run.
        in: {queue: string, name: string, token: long, report: {type: json, bytesMax: 65536}}
        steps:
          - {id: done, call: plans.complete-run, with: {queue: $in.queue, name: $in.name, token: $in.token}}
          - {id: entry, call: reports.append, with: {entry: {name: $in.name, report: $in.report}}, when: $done.ok}
        return: {ok: $done.ok}

      complete-run: {remove: "use finish"}

  api:
    add:
      - {from: runs}
      - {from: reports, only: [retrieve]}

expose: [api]
