# promtool test rules prometheus.test.yml
rule_files: [prometheus.rules.yml]
evaluation_interval: 1m
tests:
  - name: a check fails, another warns, a third could not be seen, and all is repaired
    interval: 1m
    input_series:
      - {series: 'carbonio_check_status{check="kafka.brokers", instance="svc1"}', values: "0 4 4 0"}
      - {series: 'carbonio_check_status{check="storage.space", instance="svc1"}', values: "0 2 2 0"}
      - {series: 'carbonio_check_status{check="mesh.leader", instance="svc1"}', values: "0 3 3 0"}
      - {series: 'carbonio_check_status{check="dns.mx", instance="svc1"}', values: "0 1 1 0"}
    alert_rule_test:
      - {eval_time: 0m, alertname: CarbonioCheckFailed}
      - eval_time: 1m
        alertname: CarbonioCheckFailed
        exp_alerts:
          - exp_labels: {severity: critical, check: kafka.brokers, instance: svc1}
            exp_annotations:
              summary: kafka.brokers failed on svc1
              description: "To see the problem and its fix, run: carbonio-check kafka.brokers"
      - eval_time: 1m
        alertname: CarbonioCheckWarning
        exp_alerts:
          - exp_labels: {severity: info, check: storage.space, instance: svc1}
            exp_annotations:
              summary: storage.space has a warning on svc1
              description: "To see the warning and its fix, run: carbonio-check storage.space"
      - eval_time: 1m
        alertname: CarbonioCheckUnknown
        exp_alerts:
          - exp_labels: {severity: warning, check: mesh.leader, instance: svc1}
            exp_annotations:
              summary: mesh.leader has an unknown result on svc1
              description: "To see the reason, run: carbonio-check mesh.leader"
      - {eval_time: 3m, alertname: CarbonioCheckFailed}
      - {eval_time: 3m, alertname: CarbonioCheckWarning}
      - {eval_time: 3m, alertname: CarbonioCheckUnknown}

  - name: one custom check fails while another is repaired
    interval: 1m
    input_series:
      - {series: 'carbonio_check_custom_status{name="relay", instance="mta1"}', values: "0 4"}
      - {series: 'carbonio_check_custom_status{name="archive", instance="mta1"}', values: "4 0"}
    alert_rule_test:
      - eval_time: 1m
        alertname: CarbonioCustomCheckFailed
        exp_alerts:
          - exp_labels: {severity: critical, name: relay, instance: mta1}
            exp_annotations:
              summary: the custom check relay failed on mta1
              description: "To see the problem and its fix, run: carbonio-check site.relay"

  - name: a run cannot start, and the next one can
    interval: 1m
    input_series:
      - {series: 'carbonio_check_status{check="all", instance="svc1"}', values: "_ 3 stale"}
    alert_rule_test:
      - eval_time: 1m
        alertname: CarbonioCheckUnknown
        exp_alerts:
          - exp_labels: {severity: warning, check: all, instance: svc1}
            exp_annotations:
              summary: all has an unknown result on svc1
              description: "To see the reason, run: carbonio-check all"
      - {eval_time: 2m, alertname: CarbonioCheckUnknown}

  - name: it no longer runs
    interval: 1h
    input_series:
      - {series: 'carbonio_check_last_run_timestamp_seconds{instance="svc1"}', values: "0x40"}
      - {series: 'up{instance="svc1"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 26h, alertname: CarbonioCheckStale}
      - eval_time: 27h
        alertname: CarbonioCheckStale
        exp_alerts:
          - exp_labels: {severity: warning, instance: svc1}
            exp_annotations:
              summary: carbonio-check last ran 1d 3h 0m 0s ago on svc1
              description: Check that its timer or cron job still runs, and read the output of the last run.
      - {eval_time: 27h, alertname: CarbonioCheckMissing}

  - name: the report is gone from one node, and the other node is down
    interval: 1m
    input_series:
      - {series: 'carbonio_check_last_run_timestamp_seconds{instance="svc1"}', values: "0x5 stale"}
      - {series: 'carbonio_check_last_run_timestamp_seconds{instance="svc2"}', values: "0x5 stale"}
      - {series: 'up{instance="svc1"}', values: "1x20"}
      - {series: 'up{instance="svc2"}', values: "1x5 0x15"}
    alert_rule_test:
      - {eval_time: 5m, alertname: CarbonioCheckMissing}
      - eval_time: 15m
        alertname: CarbonioCheckMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: svc1}
            exp_annotations:
              summary: svc1 no longer exports carbonio-check metrics
              description: node_textfile_scrape_error is 1 if the node exporter cannot read the file. See its log for the reason.
