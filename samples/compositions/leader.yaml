# Leader election for other programs. Each election has one leader at a time, with a term (fencing token).
# A log has each change of leader, and accepts entries only from the present leader.
apiVersion: csmr/v3
kind: Composition
metadata: {name: leader, version: 1}

services:
  terms: {machine: lock, settings: {leaseSecondsDefault: 15}}
  events: {machine: log}

compose:
  electing:
    extend: events
    operations:
      campaign:
        summary: Becomes the leader if there is none, or stays it; to be called again well before the lease is over.
        in: {election: string, candidate: string, leaseSeconds: {type: long, optional: true}}
        steps:
          - {id: before, call: terms.query, with: {key: $in.election}}
          - {id: won, call: terms.acquire, with: {key: $in.election, owner: $in.candidate, leaseSeconds: $in.leaseSeconds}}
          - id: event
            call: events.append
            with: {entry: {election: $in.election, elected: $in.candidate, term: $won.token}}
            when: {all: [$won.ok, {not: {equals: [$before.token, $won.token]}}]}
        return: {leads: $won.ok, term: $won.token, expiresAtMs: $won.expiresAtMs, elected: $event.index}

      publish:
        summary: Appends an entry if the caller leads, in this very term.
        in: {election: string, term: long, entry: json}
        steps:
          - {id: held, call: terms.check, with: {key: $in.election, token: $in.term}}
          - {id: event, call: events.append, with: {entry: {election: $in.election, term: $in.term, entry: $in.entry}}, when: $held.ok}
        return: {ok: $held.ok, index: $event.index}

      resign:
        summary: Gives the leadership back.
        in: {election: string, candidate: string, term: long}
        steps:
          - {id: gone, call: terms.release, with: {key: $in.election, owner: $in.candidate, token: $in.term}}
          - {id: event, call: events.append, with: {entry: {election: $in.election, resigned: $in.candidate, term: $in.term}}, when: $gone.ok}
        return: {ok: $gone.ok}

      append: {remove: "use publish, with the term"}
      truncate: {remove: "the history of leaders is kept"}

  api:
    add:
      - {from: electing}
      - {from: terms, only: [query], rename: {query: leader}}

expose: [api]
