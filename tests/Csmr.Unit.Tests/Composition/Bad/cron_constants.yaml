# CSMR1021 at 18:21
# CSMR1021 at 19:25
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {plans: {machine: schedule}}
compose:
  api:
    extend: plans
    operations:
      nightly:
        in: {name: string, cron: {type: string, optional: true}}
        steps:
          - call: plans.schedule
            with:
              queue: night
              name: $in.name
              cron: {$first: [$in.cron, 30 25 * * *]}
              timeZone: Europe/Berln
expose: [api]
