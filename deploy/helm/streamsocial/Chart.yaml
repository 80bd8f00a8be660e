apiVersion: v2
name: streamsocial
description: Brokers that speak Kafka's protocol, their dashboard, and the social platform
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.27.0-0"
