# CSMR1002 at 6:29
# CSMR1002 at 6:51
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: vk}, other: {machine: database}}
expose: [store, other]
