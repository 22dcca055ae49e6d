# CSMR1105 at 10:7
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api:
    extend: store
    operations:
      many:
        in: {key: string}
        steps:
          - {id: s0, call: store.get}
          - {id: s1, call: store.get}
          - {id: s2, call: store.get}
          - {id: s3, call: store.get}
          - {id: s4, call: store.get}
          - {id: s5, call: store.get}
          - {id: s6, call: store.get}
          - {id: s7, call: store.get}
          - {id: s8, call: store.get}
          - {id: s9, call: store.get}
          - {id: s10, call: store.get}
          - {id: s11, call: store.get}
          - {id: s12, call: store.get}
          - {id: s13, call: store.get}
          - {id: s14, call: store.get}
          - {id: s15, call: store.get}
          - {id: s16, call: store.get}
          - {id: s17, call: store.get}
          - {id: s18, call: store.get}
          - {id: s19, call: store.get}
          - {id: s20, call: store.get}
          - {id: s21, call: store.get}
          - {id: s22, call: store.get}
          - {id: s23, call: store.get}
          - {id: s24, call: store.get}
          - {id: s25, call: store.get}
          - {id: s26, call: store.get}
          - {id: s27, call: store.get}
          - {id: s28, call: store.get}
          - {id: s29, call: store.get}
          - {id: s30, call: store.get}
          - {id: s31, call: store.get}
          - {id: s32, call: store.get}
          - {id: s33, call: store.get}
          - {id: s34, call: store.get}
          - {id: s35, call: store.get}
          - {id: s36, call: store.get}
          - {id: s37, call: store.get}
          - {id: s38, call: store.get}
          - {id: s39, call: store.get}
          - {id: s40, call: store.get}
          - {id: s41, call: store.get}
          - {id: s42, call: store.get}
          - {id: s43, call: store.get}
          - {id: s44, call: store.get}
          - {id: s45, call: store.get}
          - {id: s46, call: store.get}
          - {id: s47, call: store.get}
          - {id: s48, call: store.get}
          - {id: s49, call: store.get}
          - {id: s50, call: store.get}
          - {id: s51, call: store.get}
          - {id: s52, call: store.get}
          - {id: s53, call: store.get}
          - {id: s54, call: store.get}
          - {id: s55, call: store.get}
          - {id: s56, call: store.get}
          - {id: s57, call: store.get}
          - {id: s58, call: store.get}
          - {id: s59, call: store.get}
          - {id: s60, call: store.get}
          - {id: s61, call: store.get}
          - {id: s62, call: store.get}
          - {id: s63, call: store.get}
          - {id: s64, call: store.get}
        return: $s0
expose: [api]
