# Rate limits for an API: a short one against bursts, and a daily one. A request counts for both limits or for neither.
apiVersion: csmr/v3
kind: Composition
metadata: {name: rate-limits, version: 1}

services:
  bursts: {machine: kv}
  days: {machine: kv}

compose:
  limits:
    extend: bursts
    operations:
      admit:
        summary: Counts a request of a client, unless the client has reached one of its limits.
        in: {client: string, burst: long, burstSeconds: {type: long, minimum: 1}, daily: long}
        steps:
          - {id: burst, call: bursts.add, with: {key: $in.client, amount: 1, maximum: $in.burst, ttlSeconds: $in.burstSeconds}}
          - {id: day, call: days.add, with: {key: $in.client, amount: 1, maximum: $in.daily, ttlSeconds: 86400}}
        return: {burst: $burst.value, daily: $day.value}

  api:
    add:
      - {from: limits, only: [admit, expiry], rename: {expiry: burst-end}}
      - {from: days, only: [expiry], rename: {expiry: day-end}}

expose: [api]
