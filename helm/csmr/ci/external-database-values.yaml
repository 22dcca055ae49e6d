# Membership in a database of one's own, by the secret that an operator of databases has made.
clusterName: orders-eu
postgres:
  existingSecret: database-app
  connectionKey: dotnet
networkPolicy: {enabled: false}
upkeep: {balance: false, verifyMinutes: 0}
backup: {enabled: false}
tls: {betweenServers: false}
access: {secret: access}
