apiVersion: v2
name: csmr
description: "CSMR on Orleans: replicated state machines, composed by a manifest, behind one REST interface."
type: application
version: 1.4.0
appVersion: "1.4.0"
kubeVersion: ">=1.28.0-0"
keywords: [replication, paxos, orleans, consistency]
