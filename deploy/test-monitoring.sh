#!/usr/bin/env bash
# Checks that Prometheus loads alerts.yaml, that each alert fires, and that every query of grafana.json is valid.
# Needs promtool and jq.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

promtool check rules alerts.yaml
promtool test rules test-alerts.yaml
sed -n 's/^ *- alert: //p' alerts.yaml | while read -r alert; do
  grep -q "alertname: $alert\$" test-alerts.yaml || { echo "$alert has no test" >&2; exit 1; }
done

# promtool parses queries only as part of rules.
queries=$(mktemp)
trap 'rm -f "$queries"' EXIT
jq -e '[.. | .expr? // empty] | select(length > 0) | to_entries
  | {groups: [{name: "grafana", rules: map({record: "query_\(.key)", expr: .value})}]}' grafana.json >"$queries"
promtool check rules "$queries"
