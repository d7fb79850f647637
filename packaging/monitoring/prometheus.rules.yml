# Prometheus alerts for the metrics of `carbonio-check all -o prometheus=FILE`. See /usr/share/doc/carbonio-check/docs/ci.md.
groups:
  - name: carbonio-check
    rules:
      - alert: CarbonioCheckFailed
        expr: carbonio_check_status == 4
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.check }} failed on {{ $labels.instance }}"
          description: "To see the problem and its fix, run: carbonio-check {{ $labels.check }}"
      # All custom checks share the check site.command, whose alert stays the same when a second one fails.
      - alert: CarbonioCustomCheckFailed
        expr: carbonio_check_custom_status == 4
        labels: {severity: critical}
        annotations:
          summary: "the custom check {{ $labels.name }} failed on {{ $labels.instance }}"
          description: "To see the problem and its fix, run: carbonio-check site.{{ $labels.name }}"
      - alert: CarbonioCheckUnknown
        expr: carbonio_check_status == 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.check }} has an unknown result on {{ $labels.instance }}"
          description: "To see the reason, run: carbonio-check {{ $labels.check }}"
      - alert: CarbonioCheckWarning
        expr: carbonio_check_status == 2
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.check }} has a warning on {{ $labels.instance }}"
          description: "To see the warning and its fix, run: carbonio-check {{ $labels.check }}"
      # The other alerts are reliable only while the daily run takes place. The limit allows two hours for a late start.
      - alert: CarbonioCheckStale
        expr: time() - carbonio_check_last_run_timestamp_seconds > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "carbonio-check last ran {{ $value | humanizeDuration }} ago on {{ $labels.instance }}"
          description: "Check that its timer or cron job still runs, and read the output of the last run."
      # If the file is missing or the node exporter rejects it, none of the other alerts can fire.
      - alert: CarbonioCheckMissing
        expr: |
          count_over_time(carbonio_check_last_run_timestamp_seconds[7d])
            unless on (instance) carbonio_check_last_run_timestamp_seconds
            and on (instance) up == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} no longer exports carbonio-check metrics"
          description: "node_textfile_scrape_error is 1 if the node exporter cannot read the file. See its log for the reason."
