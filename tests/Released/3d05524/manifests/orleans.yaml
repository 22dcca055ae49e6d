# The backend of Orleans applications (package Csmr.Orleans) and of other .NET applications (package Csmr.Extensions).
apiVersion: csmr/v3
kind: Composition
metadata: {name: backend, version: 1}

services:
  states: {machine: kv, partitions: {hash: {groups: 3}}}
  audit: {machine: log}
  outbox: {machine: queue}
  members: {machine: kv}
  reminders: {machine: kv}
  locks: {machine: lock}
  settings: {machine: kv}
  cache: {machine: kv}

compose:
  grains:
    extend: states
    operations:
      grain-save:
        summary: Writes the state of a grain with its audit entries and jobs, if the state has the expected version.
        in:
          key: string
          value: json
          expectedVersion: long
          entries: {type: list, of: json, itemsMax: 16}
          jobs: {type: list, of: {queue: string, body: json}, itemsMax: 16}
        steps:
          - {id: put, call: states.cas, with: {key: $in.key, value: $in.value, expectedVersion: $in.expectedVersion}}
          - {id: entry, forEach: $in.entries, call: audit.append, with: {entry: {state: $in.key, entry: $item}}, when: $put.ok}
          - {id: job, forEach: $in.jobs, call: outbox.enqueue, with: {queue: $item.queue, body: $item.body}, when: $put.ok}
        return: {ok: $put.ok, version: $put.version}

expose: [grains, audit, outbox, members, reminders, locks, settings, cache]
changes: [settings]
