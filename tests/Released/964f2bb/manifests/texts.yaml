%YAML 1.2
---
# The forms in which people write YAML: blocks, quotes, folded and literal texts, other letters.
"apiVersion": 'csmr/v2'
kind:   Composition
metadata:
    name: "texts"
    version: 12
nodes:
- n1
- "n2"
- 'n3'
services:
    "store":
        machine: kv
        settings:
            valueBytesMax: 1024      # bytes
    journal: {
        machine: log,
        settings: {entryBytesMax: 2048}
    }
compose:
  api:
    extend: store
    operations:
      note:
        summary: >-
          Sets a value,
          and writes why. Ключ, 鍵, 🔑.
        in:
          key: string
          value:
            type: json
            summary: |
              Any JSON value.
              In two lines.
          whySet: {type: string, summary: 'It''s why', example: "\"caf\u00e9\""}
        steps:
          - id: put
            call: store.put
            with:
              key: $in.key
              value: $in.value
          - id: entry
            call: journal.append
            with:
              entry:
                "why": $in.whySet
                text: 'yes'
                plain: yes
                number: 007
                hex: 0x1F
                nothing: ~
                empty:
                long: >
                  folded {$in.key}
                  text
        return:
          version: $put.version
          "entry": $entry.index
      range:
        remove: "too many: ask for keys"
expose:
  - api
  - journal
...
