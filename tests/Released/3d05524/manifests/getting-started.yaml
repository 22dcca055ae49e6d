apiVersion: csmr/v3
kind: Composition
metadata: {name: my-shop}

services:                       # each service is a group of three replicas
  orders: {machine: kv}
  packing: {machine: queue}

compose:
  shop:                         # the operations of orders, and one more
    extend: orders
    operations:
      place:
        summary: Stores an order and queues a job to pack it.
        in: {order: string, items: json}
        steps:
          - {id: saved, call: orders.put, with: {key: $in.order, value: $in.items}}
          - {id: job, call: packing.enqueue, with: {queue: warehouse, body: {pack: $in.order}}}
        return: {version: $saved.version, job: $job.job}

  api:                          # the operations that clients see
    add:
      - {from: shop, only: [place, get]}
      - {from: packing, only: [take, complete]}

expose: [api]
