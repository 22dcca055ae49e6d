# Every form of argument, expression and condition.
apiVersion: csmr/v2
kind: Composition
metadata: {name: expressions, version: 3}
services:
  store: {machine: kv, partitions: {by: {get: key, put: key, add: key, delete: key, cas: key}, hash: {groups: 3}}}
  notes: {machine: log}
  hits: {machine: counter}
  locks: {machine: lock}
compose:
  tools:
    extend: store
    operations:
      arguments:
        summary: "Takes every kind of argument: with bounds, examples and members."
        in:
          text: {type: string, bytesMin: 2, bytesMax: 40, summary: A text., example: '"ab"'}
          number: {type: long, minimum: -5, maximum: 9, optional: true, example: "5"}
          truth: bool
          any: {type: json, optional: true, bytesMax: 100}
          texts: {type: list, of: string, itemsMax: 3}
          records: {type: list, of: {key: string, value: {type: json, bytesMax: 50}, count: {type: long, optional: true, minimum: 1}}, itemsMax: 4}
        steps:
          - id: note
            call: notes.append
            with:
              entry: {text: $in.text, number: $in.number, truth: $in.truth, any: $in.any, texts: $in.texts, records: $in.records, constant: [1, -2, true, null, "3", 4.5, {a: {}}]}
        return: $note
      numbers:
        in: {key: string, one: long, other: long}
        steps:
          - {id: old, call: store.get, with: {key: $in.key}}
          - {id: sum, call: store.add, with: {key: $in.key, amount: {$plus: [$in.one, $in.other, 1, {$negative: $in.one}]}, minimum: -10, maximum: 1000000}, onRefusal: continue}
          - {id: rest, call: hits.add, with: {amount: {$minus: [$in.one, $in.other]}}, when: {all: [{atLeast: [$old.value, $in.one]}, {atMost: [$in.other, 100]}]}}
        return:
          sum: {$plus: [$sum.value, $rest.value]}
          first: {$first: [$rest.value, $sum.value, $old.version, 0]}
          refused: $sum.refused
          why: $sum.refusal
          compared: [{$less: [$in.one, $in.other]}, {$more: [$in.one, 3]}, {$atMost: [1, 2]}, {$atLeast: [$old.value, 2]}, {$equals: [$old.value, 7]}, {$not: $sum.refused}, {$all: [{less: [$in.one, 4]}, $sum.refused]}]
      conditions:
        in: {key: string, token: long, force: {type: bool, optional: true}}
        steps:
          - {id: held, call: locks.check, with: {key: $in.key, token: $in.token}}
          - {id: owner, call: locks.query, with: {key: $in.key}}
          - {id: a, call: notes.append, with: {entry: "held: {$held.ok}"}, when: {any: [$held.ok, $in.force]}}
          - {id: b, call: notes.append, with: {entry: "$$in.key is {$$in.key}"}, when: {not: {any: [$held.ok, {equals: [$owner.owner, null]}]}}}
          - {id: c, call: notes.append, with: {entry: {$$plus: [1, $in.token]}}, when: {all: [{not: $held.ok}, {less: [$in.token, 5]}, {more: [$in.token, -5]}]}}
        return: {a: $a.index, b: $b, c: $c.result}
      each:
        in: {keys: {type: list, of: string, itemsMax: 5}, entries: {type: list, of: {key: string, value: json, keep: bool}, itemsMax: 3}}
        steps:
          - {id: got, forEach: $in.keys, call: store.get, with: {key: $item}}
          - {id: put, forEach: $in.entries, call: store.put, with: {key: $item.key, value: {value: $item.value, all: $got.version}}, when: {not: $item.keep}}
          - {id: note, call: notes.append, with: {entry: {put: $put.version, got: $got.value}}}
        return: {versions: $put.version, values: $got.value}
      nested:
        in: {one: string, other: string}
        steps:
          - {id: all, call: store.get, with: {key: $in.one}}
          - {id: last, call: store.cas, with: {key: $in.other, value: {before: $all.value}, expectedVersion: {$first: [$all.version, 0]}}}
        return: {ok: $last.ok}
      delete: {remove: "keys are kept: put {} instead"}
  upper:
    extend: tools
    operations:
      twice:
        in: {key: string, other: string, entries: {type: list, of: {key: string, value: json, keep: bool}, itemsMax: 3}}
        steps:
          - {id: one, call: tools.nested, with: {one: $in.key, other: $in.other}}
          - {id: two, call: tools.each, with: {keys: [$in.key, $in.other], entries: $in.entries}}
        return: {one: $one, two: $two}
expose: [upper]
