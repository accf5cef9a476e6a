# Alert rules for Prometheus. Its configuration names this file under `rule_files`.
groups:
  - name: safelight
    rules:
      - alert: SafelightShootAtRisk
        expr: max(sum by (instance) (safelight_shoots{verdict=~"at-risk|lost"})) > 0
        for: 1d
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shoots have been at risk for a day"
          description: "`safelight status` says what is missing and what to do."
      - alert: SafelightFilesNotBackedUp
        expr: safelight_files_not_backed_up > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} files are overdue and not in the library"
          description: "Keep the originals. `safelight status` on that computer names them and says what to do."
      - alert: SafelightComputerSilent
        expr: max by (node, site) (safelight_node_online) == 0
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} ({{ $labels.site }}) has not answered for two days"
          description: "See whether it is on and has internet. If it is gone for good: safelight lost."
      - alert: SafelightDriveNotOk
        expr: max by (drive, node, media) (safelight_drive_ok) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.media }} drive of {{ $labels.node }} is full or cannot be found"
          description: "`safelight volumes` says which it is."
      - alert: SafelightDriveNotChecked
        expr: time() - max by (drive, node, media) (safelight_drive_checked_timestamp_seconds) > 60 * 86400
        labels: {severity: warning}
        annotations:
          summary: "Nobody has read the {{ $labels.media }} drive of {{ $labels.node }} through for two months"
          description: "On that computer: safelight verify."
      - alert: SafelightDrillFailed
        # `without` is a keyword of PromQL, so one cannot group by that label.
        expr: min by (place) (label_replace(safelight_drill_passed, "place", "$1", "without", "(.*)")) == 0
        labels: {severity: critical}
        annotations:
          summary: "The rehearsed loss of {{ $labels.place }} failed"
          description: "To see which files: safelight drill --without PLACE."
      - alert: SafelightHomeDiskFull
        expr: safelight_home_free_bytes < 1e9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk with Safelight's data folder is nearly full"
          description: "`safelight status` says how much to free."
      - alert: SafelightWorkerFailing
        expr: safelight_worker_ok == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The background work '{{ $labels.worker }}' has been failing for an hour"
          description: "`safelight doctor` on that computer says why."
      - alert: SafelightGone
        expr: absent(safelight_info)
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "No computer of the library answers Prometheus"
          description: "See whether Safelight runs, and whether Prometheus has its present token."
