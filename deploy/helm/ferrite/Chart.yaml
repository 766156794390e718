apiVersion: v2
name: ferrite
description: Redis-compatible key-value cluster, replicated with Raft
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.27.0-0"
