# The composition in a ConfigMap that somebody else makes.
manifest: {existingConfigMap: compositions, key: orders.yaml}
postgres: {trial: {existingSecret: trial-database}}
log: information
gateway:
  service: {type: LoadBalancer, port: 8080, annotations: {example.com/internal: "true"}}
upkeep: {balance: false, verifyMinutes: 0}
backup: {enabled: false}
tls: {siloSecret: silo-certificate}
access: {secret: access}
