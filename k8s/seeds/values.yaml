# What csmr.yaml is rendered with, beside the chart's defaults: kubectl runs no hooks.
membership:
  kind: seeds
manifest:
  withoutHooks: true
