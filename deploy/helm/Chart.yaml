apiVersion: v2
name: claviger
description: A lock server for the programs of a cluster.
# Both are the version of Claviger.
version: 0.9.0
appVersion: 0.9.0
# The label with the number of a pod is new there.
kubeVersion: ">=1.28.0-0"
