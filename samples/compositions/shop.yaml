# A manifest in several files, for several teams. This file combines the services of stock.yaml and payments.yaml.
apiVersion: csmr/v3
kind: Composition
metadata: {name: shop, version: 1}
nodes: [n1, n2, n3]
include: [parts/stock.yaml, parts/payments.yaml]

compose:
  buying:
    extend: stock
    operations:
      buy:
        summary: Notes a payment and takes an item out of stock, if nobody changed it in between.
        in:
          item: string
          version: {type: long, summary: The version of the item that the buyer saw.}
          left: {type: json, summary: What is left of the item.}
          account: {type: string, bytesMax: 100}
        steps:
          - {id: taken, call: stock.cas, with: {key: $in.item, value: $in.left, expectedVersion: $in.version}}
          - {id: paid, call: payments.append, with: {entry: {account: $in.account, item: $in.item}}, when: $taken.ok}
        return: {ok: $taken.ok, payment: $paid.index}
  api:
    add:
      - {from: buying, except: [range]}
      - {from: payments, only: [retrieve], rename: {retrieve: payments}}

expose: [api]
