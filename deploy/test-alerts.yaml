# For `promtool test rules`: each alert is quiet while all is well, and fires when it is due. One sample a minute.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - series: 'safelight_shoots{verdict="at-risk"}'
        values: 0x1500 2x1500
    alert_rule_test:
      - {alertname: SafelightShootAtRisk, eval_time: 48h}
      - alertname: SafelightShootAtRisk
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "2 shoots have been at risk for a day"
              description: "`safelight status` says what is missing and what to do."
  - interval: 1m
    input_series:
      - series: 'safelight_files_not_backed_up'
        values: 0x30 2x30
    alert_rule_test:
      - {alertname: SafelightFilesNotBackedUp, eval_time: 40m}
      - alertname: SafelightFilesNotBackedUp
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "2 files are overdue and not in the library"
              description: "Keep the originals. `safelight status` on that computer names them and says what to do."
  - interval: 1m
    input_series:
      - series: 'safelight_node_online{node="nas", site="friend"}'
        values: 1x3000 0x3000
    alert_rule_test:
      - {alertname: SafelightComputerSilent, eval_time: 97h}
      - alertname: SafelightComputerSilent
        eval_time: 99h
        exp_alerts:
          - exp_labels: {severity: warning, node: nas, site: friend}
            exp_annotations:
              summary: "nas (friend) has not answered for two days"
              description: "See whether it is on and has internet. If it is gone for good: safelight lost."
  - interval: 1m
    input_series:
      - series: 'safelight_drive_ok{drive="0b", node="nas", media="hdd"}'
        values: 1x1500 0x1500
    alert_rule_test:
      - {alertname: SafelightDriveNotOk, eval_time: 48h}
      - alertname: SafelightDriveNotOk
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: warning, drive: 0b, node: nas, media: hdd}
            exp_annotations:
              summary: "The hdd drive of nas is full or cannot be found"
              description: "`safelight volumes` says which it is."
  - interval: 1m
    input_series:
      - series: 'safelight_drive_checked_timestamp_seconds{drive="0b", node="nas", media="hdd"}'
        values: -5180400x120  # an hour short of 60 days ago
    alert_rule_test:
      - {alertname: SafelightDriveNotChecked, eval_time: 50m}
      - alertname: SafelightDriveNotChecked
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, drive: 0b, node: nas, media: hdd}
            exp_annotations:
              summary: "Nobody has read the hdd drive of nas through for two months"
              description: "On that computer: safelight verify."
  - interval: 1m
    input_series:
      - series: 'safelight_drill_passed{without="friend"}'
        values: 1x30 0x30
    alert_rule_test:
      - {alertname: SafelightDrillFailed, eval_time: 30m}
      - alertname: SafelightDrillFailed
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, place: friend}
            exp_annotations:
              summary: "The rehearsed loss of friend failed"
              description: "To see which files: safelight drill --without PLACE."
  - interval: 1m
    input_series:
      - series: 'safelight_home_free_bytes'
        values: 2000000000x30 500000000x30
    alert_rule_test:
      - {alertname: SafelightHomeDiskFull, eval_time: 40m}
      - alertname: SafelightHomeDiskFull
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "The disk with Safelight's data folder is nearly full"
              description: "`safelight status` says how much to free."
  - interval: 1m
    input_series:
      - series: 'safelight_info'
        values: 1x90
    alert_rule_test:
      - {alertname: SafelightGone, eval_time: 2h}
      - alertname: SafelightGone
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "No computer of the library answers Prometheus"
              description: "See whether Safelight runs, and whether Prometheus has its present token."
  - interval: 1m
    input_series:
      - series: 'safelight_worker_ok{worker="scrub"}'
        values: 1x90 0x90
    alert_rule_test:
      - {alertname: SafelightWorkerFailing, eval_time: 140m}
      - alertname: SafelightWorkerFailing
        eval_time: 160m
        exp_alerts:
          - exp_labels: {severity: warning, worker: scrub}
            exp_annotations:
              summary: "The background work 'scrub' has been failing for an hour"
              description: "`safelight doctor` on that computer says why."
