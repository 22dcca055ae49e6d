# CSMR1002 at 7:20
# CSMR0105 at 8:10
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: "kä", settings: {"ä😀": 1}} # ä
expose: [störe]
