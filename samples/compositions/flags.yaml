# Feature flags. Programs follow the store and keep the flags in memory. Each put also writes an entry to a log.
apiVersion: csmr/v3
kind: Composition
metadata: {name: flags, version: 1}

services:
  flags: {machine: kv, settings: {valueBytesMax: 65536}}
  history: {machine: log}

compose:
  noted:
    extend: flags
    operations:
      put:
        summary: Sets a flag and notes its new value.
        steps:
          - {id: put, call: flags.put}
          - {id: entry, call: history.append, with: {entry: {flag: $in.key, value: $in.value}}}

  api:
    add:
      - {from: noted, only: [put, get, delete, range]}
      - {from: history, only: [retrieve]}

expose: [api]
changes: [flags]                # clients that may call get can follow the flags
