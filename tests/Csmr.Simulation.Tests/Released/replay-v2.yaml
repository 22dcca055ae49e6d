# What the replays of ReleasedReplayTests call at level 7: as replay.yaml, with refusals that take steps back, and with the newer operations.
apiVersion: csmr/v2
kind: Composition
metadata: {name: replay, version: 1}
services:
  early: {machine: kv, settings: {valueBytesMax: 20}}
  late: {machine: kv, settings: {valueBytesMax: 20}}
  accounts:
    machine: kv
    partitions: {by: {get: key, add: key, put: key}, hash: {buckets: 16, groups: 2}}
  locks: {machine: lock, settings: {leaseSecondsDefault: 2}}
  latches: {machine: lock}
  audit: {machine: log, settings: {entryBytesMax: 24}}
  hits: {machine: counter}
  dice: {machine: prng, settings: {seed: 42}}
  jobs: {machine: queue, settings: {attemptsMax: 2, jobsMax: 2, deadMax: 1, bodyBytesMax: 20, leaseSecondsDefault: 1}}
  chores: {machine: queue, settings: {attemptsMax: 1}}
  who: {machine: registry, settings: {valueBytesMax: 20, leaseSecondsDefault: 1}}
  flags: {machine: kv, settings: {valueBytesMax: 20}}
  times: {machine: schedule}
  timers: {machine: schedule}
compose:
  store:
    partition:
      by: {get: key, put: key, delete: key, cas: key, add: key}
      ranges: [{to: c, service: early}, {from: c, service: late}]
  audited:
    extend: store
    operations:
      put:
        steps:
          - {id: put, call: store.put}
          - {id: entry, call: audit.append, with: {entry: {put: $in.key, version: $put.version}}}
      swap:
        in: {one: string, other: string}
        steps:
          - {id: a, call: store.get, with: {key: $in.one}}
          - {id: b, call: store.get, with: {key: $in.other}}
          - id: put-a
            call: store.put
            with: {key: $in.one, value: $b.value}
            when: {all: [{not: {equals: [$a.value, null]}}, {not: {equals: [$b.value, null]}}]}
          - {id: put-b, call: store.put, with: {key: $in.other, value: $a.value}, when: $put-a.ok}
        return: {swapped: {$equals: [$put-b.ok, true]}}
      put-all:
        in: {entries: {type: list, of: {key: string, value: json}, itemsMax: 4}}
        steps:
          - {id: put, forEach: $in.entries, call: store.put, with: {key: $item.key, value: $item.value}}
          - {id: note, call: audit.append, with: {entry: {put: $put.version}}}
        return: {versions: $put.version, entry: $note.index}
  bank:
    extend: accounts
    operations:
      transfer:
        in: {from: string, to: string, amount: {type: long, minimum: 1, maximum: 1000000}}
        steps:
          - {id: given, call: accounts.add, with: {key: $in.to, amount: $in.amount}}
          - {id: taken, call: accounts.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: entry, call: audit.append, with: {entry: "{$in.from} -> {$in.to}: {$in.amount}"}}
        return: {from: $taken.value, to: $given.value}
      spend:
        in: {key: string, amount: long}
        steps:
          - {id: taken, call: accounts.add, with: {key: $in.key, amount: {$minus: [0, $in.amount]}, minimum: 0}, onRefusal: continue}
          - {id: failed, call: audit.append, with: {entry: "refused {$in.key}: {$taken.refusal}"}, when: $taken.refused}
          - {id: doubled, call: accounts.add, with: {key: $in.key, amount: {$plus: [$taken.value, $taken.value, 1]}}, when: {more: [$taken.value, 5]}}
          - {id: hit, call: hits.add, with: {amount: {$first: [$doubled.value, 1]}}, when: {any: [$taken.refused, {less: [$taken.value, 9]}]}}
        return: {left: $taken.value, why: $taken.refusal, hits: $hit.value}
  guarded:
    extend: locks
    operations:
      work:
        in: {key: string, token: long, body: json}
        steps:
          - {id: held, call: locks.check, with: {key: $in.key, token: $in.token}}
          - {id: job, call: jobs.enqueue, with: {queue: $in.key, body: $in.body}, when: $held.ok}
          - {id: present, call: who.register, with: {key: $in.key, value: $in.body}}
          - {id: drawn, call: dice.next, with: {bound: $present.token}}
        return: {ok: $held.ok, job: $job.job, drawn: $drawn.value}
      acquire-all:
        in: {keys: {type: list, of: string, itemsMax: 3}, owner: string}
        steps:
          - {id: note, call: audit.append, with: {entry: $in.owner}}
          - {id: got, forEach: $in.keys, call: locks.acquire, with: {key: $item, owner: $in.owner}, require: $got.ok}
        return: {tokens: $got.token}
      start:
        in: {key: string}
        steps:
          - {id: drawn, call: dice.next, with: {bound: 9}}
          - {id: claimed, call: locks.claim, with: {key: $in.key, owner: starter}}
          - {id: flag, call: flags.put, with: {key: $in.key, value: $drawn.value, ttlSeconds: 1}}
          - {id: job, call: jobs.enqueue, with: {queue: $in.key, body: $drawn.value}}
          - {id: planned, call: times.schedule, with: {queue: $in.key, name: start, cron: "* * * * * *"}, require: $planned.isNew}
        return: $job.job
      note-each:
        consistency: independent
        in: {key: string}
        steps:
          - {id: hit, call: hits.add, with: {}}
          - {id: seen, call: who.register, with: {key: $in.key, value: $hit.value}}
        return: $seen.token
  api:
    add:
      - {from: audited}
      - {from: bank, only: [get, add, put, transfer, spend], rename: {get: balance, add: deposit, put: set-balance}}
      - {from: guarded, rename: {list: locks}}
      - {from: latches, only: [acquire, release, claim], rename: {acquire: latch, release: unlatch, claim: claim-latch}}
      - {from: flags, rename: {get: flag, put: set-flag, delete: delete-flag, cas: cas-flag, add: add-flag}}
      - {from: audit}
      - {from: hits, rename: {add: hit, get: hits}}
      - {from: dice, rename: {next: roll}}
      - {from: jobs, rename: {dead: dead-jobs}}
      - {from: chores, only: [enqueue, take, abandon], rename: {enqueue: add-chore, take: take-chore, abandon: abandon-chore}}
      - {from: times}
      - {from: timers, only: [schedule, take-run], rename: {schedule: set-timer, take-run: take-timer}}
      - {from: who}
expose: [api]
