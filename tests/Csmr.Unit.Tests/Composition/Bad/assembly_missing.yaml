# CSMR0203 at 5:14
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
assemblies: [nowhere.dll]
services: {store: {machine: mine}}
expose: [store]
