# The values for the chart of CSMR. README.md has the command.
image:
  repository: composition-name
  tag: "1"

application:
  command: [dotnet, Company.App-1.dll]          # the gateway pods run it
  assemblies: [Company.App-1.Entities.dll]      # the replica pods run these entities

manifest:
  text: ""                                      # give it with --set-file manifest.text=Company.App-1/csmr.yaml

# The settings of your program:
# gateway:
#   extraEnv:
#     - {name: Provider__Key, valueFrom: {secretKeyRef: {name: provider, key: key}}}

# The pods reach only each other. To call other services over HTTPS:
# networkPolicy:
#   egress: [{ports: [{protocol: TCP, port: 443}]}]
