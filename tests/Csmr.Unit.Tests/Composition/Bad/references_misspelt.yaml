# CSMR2009 at 18:84
# CSMR2009 at 19:84
# CSMR2009 at 20:84
# CSMR2009 at 21:84
# CSMR2009 at 22:84
# CSMR2009 at 27:68
# CSMR2009 at 28:36
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {consistency: independent}
services:
  store: {machine: kv}
compose:
  api:
    extend: store
    operations:
      a: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: "{ $in.key }"}}]}
      b: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: "hello $in.key"}}]}
      c: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: "hello ${in.key}"}}]}
      d: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: "{{$in.key}}"}}]}
      e: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: in.key}}]}
      f:
        in: {key: string}
        steps:
          - {id: old, call: store.get, with: {key: $in.key}}
          - {id: put, call: store.put, with: {key: $in.key, value: "it was $old.value"}}
        return: {ok: $put.ok, was: old.value}
      g: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: "{$in.key}, $$in.key: 5$, $new, {in.other}, in.other, {$$in.key}"}}]}
      h: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: 'hello $in.key'}}]}
expose: [api]
