# The chart's name. deploy/image.sh --chart gives it the program's version.
apiVersion: v2
name: kronika
description: A replicated log broker that speaks Kafka's protocol
type: application
version: 0.0.0
kubeVersion: ">=1.27.0-0"
