apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
defaults: {f: 0}
services: {accounts: {machine: kv}, stock: {machine: kv}, orders: {machine: kv}}
compose:
  shelf:
    extend: stock
    operations:
      take:
        in: {item: string, count: long}
        steps:
          - {call: stock.add, with: {key: $in.item, amount: {$negative: $in.count}, minimum: 0}, refuseAs: out-of-stock}
  checkout:
    extend: orders
    operations:
      place:
        in: {cents: long, count: long}
        steps:
          - id: pay
            call: accounts.add
            with: {key: anna, amount: {$times: [$in.cents, $in.count, -1]}, minimum: 0}
            refuseAs: no-money
          - {id: take, call: shelf.take, with: {item: apple, count: $in.count}}
        return: $pay.value
      cancel:
        in: {order: string}
        steps:
          - {id: o, call: orders.get, with: {key: $in.order}, require: {not: {equals: [$o.value, null]}}, refuseAs: no-such-order}
          - {id: gone, call: orders.delete, with: {key: $in.order}}
          - id: refund
            call: accounts.add
            with:
              key: $o.value.customer.name
              amount: {$times: [$o.value.cents, $o.value.count]}
              maximum: $o.value.limit
        return: {balance: $refund.value, note: $o.value.note, text: "{$o.value.count} for {$o.value.customer.name}"}
expose: [accounts, shelf, checkout]
