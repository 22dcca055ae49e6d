# Only the holder of a lock can change its configuration. The check of the lock and the change are one operation,
# so a call with the token of an earlier holder changes nothing.
apiVersion: csmr/v3
kind: Composition
metadata: {name: guarded-config, version: 1}

services:
  locks: {machine: lock, settings: {leaseSecondsDefault: 30}}
  config: {machine: kv, settings: {valueBytesMax: 65536}}
  history: {machine: log}

compose:
  guarded:
    extend: config
    operations:
      set:
        summary: Sets a configuration if the caller holds its lock.
        in: {name: string, value: json, token: long}
        steps:
          - {id: held, call: locks.check, with: {key: $in.name, token: $in.token}}
          - {id: put, call: config.put, with: {key: $in.name, value: $in.value}, when: $held.ok}
          - {id: entry, call: history.append, with: {entry: {set: $in.name, version: $put.version, by: $in.token}}, when: $put.ok}
        return: {ok: $held.ok, version: $put.version}

      unset:
        summary: Removes a configuration if the caller holds its lock.
        in: {name: string, token: long}
        steps:
          - {id: held, call: locks.check, with: {key: $in.name, token: $in.token}}
          - {id: gone, call: config.delete, with: {key: $in.name}, when: $held.ok}
          - {id: entry, call: history.append, with: {entry: {unset: $in.name, by: $in.token}}, when: $gone.ok}
        return: {ok: $held.ok, existed: $gone.ok}

      put: {remove: "use set, with the token of the lock"}
      delete: {remove: "use unset, with the token of the lock"}
      cas: {remove: "use set, with the token of the lock"}
      add: {remove: "use set, with the token of the lock"}

  api:
    add:
      - {from: guarded}
      - {from: locks, only: [acquire, renew, release, query], rename: {query: holder}}
      - {from: history, only: [retrieve], rename: {retrieve: history}}

expose: [api]
