apiVersion: csmr/v3
kind: Composition
metadata: {name: twice, version: 1}
services:
  urgent: {machine: queue}
  slow: {machine: queue}
  stock: {machine: kv}
  money: {machine: kv}
expose: [urgent, slow, stock, money]
