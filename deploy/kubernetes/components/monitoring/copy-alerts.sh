#!/bin/sh
# Wraps the alerts in deploy/prometheus in a PrometheusRule, which kustomize cannot do. Run it after changing them.
cd "$(dirname "$0")"
{
  echo "# Written by copy-alerts.sh."
  echo "apiVersion: monitoring.coreos.com/v1"
  echo "kind: PrometheusRule"
  echo "metadata: { name: ferrite }"
  echo "spec:"
  sed -n '/^groups:/,$s/^/  /p' ../../../prometheus/ferrite-alerts.yaml
} >prometheus-rule.yaml
