# A template for Zabbix 6.0 or later that reads the metrics of `carbonio-check all -o prometheus=FILE`.
# See /usr/share/doc/carbonio-check/docs/ci.md.
zabbix_export:
  version: '6.0'
  date: '2026-12-21T00:00:00Z'
  groups:
    - uuid: a571c0d144b14fd4a87a9d9b2aa9fcd6
      name: Templates/Applications
  templates:
    - uuid: 5ce2aec87ab64935b00c74e73e067ce1
      template: Carbonio by carbonio-check
      name: Carbonio by carbonio-check
      description: The Zabbix agent reads the report of the last run. It does not run carbonio-check.
      groups:
        - name: Templates/Applications
      macros:
        - macro: '{$CARBONIO.FILE}'
          value: /var/lib/carbonio.prom
          description: The file that carbonio-check writes. Agents before 6.4 can read at most 64 KB.
        - macro: '{$CARBONIO.AGE}'
          value: 26h
          description: The maximum age of the last run.
      valuemaps:
        - uuid: 313f796822934a5abb92703a16d3f5ed
          name: Check
          mappings:
            - {value: '0', newvalue: passed}
            - {value: '1', newvalue: skipped}
            - {value: '2', newvalue: warning}
            - {value: '3', newvalue: unknown}
            - {value: '4', newvalue: failed}
      items:
        - uuid: c1db44058c264762a6db28e39417c959
          name: 'Carbonio: report'
          key: 'vfs.file.contents[{$CARBONIO.FILE}]'
          delay: 5m
          history: '0'
          trends: '0'
          value_type: TEXT
        - uuid: 27370ed00ef54d53bc33823e17791254
          name: 'Carbonio: failed'
          type: DEPENDENT
          key: carbonio.failed
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_PATTERN
              parameters: ['carbonio_check_findings{status="fail"}', value, '']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
        - uuid: 066d90abab124bf99c1c663d81197f98
          name: 'Carbonio: warnings'
          type: DEPENDENT
          key: carbonio.warnings
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_PATTERN
              parameters: ['carbonio_check_findings{status="warn"}', value, '']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
        - uuid: 3b5ff5a6e94843bda9c60a22b6cf5831
          name: 'Carbonio: unknown'
          type: DEPENDENT
          key: carbonio.unknown
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_PATTERN
              parameters: ['carbonio_check_findings{status="unknown"}', value, '']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
        - uuid: f2109ee2d53645ebafba37ea39e5967c
          name: 'Carbonio: passed'
          type: DEPENDENT
          key: carbonio.passed
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_PATTERN
              parameters: ['carbonio_check_findings{status="pass"}', value, '']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
        - uuid: 21e0384f3b704d6083cebc8f3cb36fcf
          name: 'Carbonio: last run'
          type: DEPENDENT
          key: carbonio.run
          delay: '0'
          trends: '0'
          units: unixtime
          preprocessing:
            - type: PROMETHEUS_PATTERN
              parameters: ['carbonio_check_last_run_timestamp_seconds', value, '']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
          triggers:
            - uuid: 2abc68bd3ac446fb926e3d1398dea19f
              expression: 'nodata(/Carbonio by carbonio-check/carbonio.run,1h)=1 or now()-last(/Carbonio by carbonio-check/carbonio.run)>{$CARBONIO.AGE}'
              name: 'Carbonio: no current report of carbonio-check'
              priority: WARNING
              description: Check that the timer or cron job still runs, and that the agent can read the file.
      discovery_rules:
        - uuid: 19d52bb799014afaa69f0fcdef6491bf
          name: Checks
          type: DEPENDENT
          key: carbonio.checks
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_TO_JSON
              parameters: [carbonio_check_status]
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
          lld_macro_paths:
            - {lld_macro: '{#CHECK}', path: '$.labels.check'}
          item_prototypes:
            - uuid: ebcf9ae2f86d43449912fac22cd7038b
              name: 'Carbonio: {#CHECK}'
              type: DEPENDENT
              key: 'carbonio.status[{#CHECK}]'
              delay: '0'
              trends: '0'
              valuemap:
                name: Check
              preprocessing:
                - type: PROMETHEUS_PATTERN
                  parameters: ['carbonio_check_status{check="{#CHECK}"}', value, '']
                  error_handler: CUSTOM_VALUE # the check no longer applies
                  error_handler_params: '1'
              master_item:
                key: 'vfs.file.contents[{$CARBONIO.FILE}]'
              trigger_prototypes:
                - uuid: 1c4b9047345d497b9fb1aaebfed121c5
                  expression: 'last(/Carbonio by carbonio-check/carbonio.status[{#CHECK}])=4'
                  name: 'Carbonio: {#CHECK} failed'
                  priority: HIGH
                  description: 'To see the problem and its fix, run: carbonio-check {#CHECK}'
                - uuid: 3306cd8073ca43559655209af7cca374
                  expression: 'last(/Carbonio by carbonio-check/carbonio.status[{#CHECK}])=3'
                  name: 'Carbonio: {#CHECK} could not be seen'
                  priority: WARNING
                  description: 'To see the reason, run: carbonio-check {#CHECK}'
                - uuid: f4a47fb2f936434584125c902bacd90f
                  expression: 'last(/Carbonio by carbonio-check/carbonio.status[{#CHECK}])=2'
                  name: 'Carbonio: {#CHECK} warns'
                  priority: INFO
                  description: 'To see the warning and its fix, run: carbonio-check {#CHECK}'
        - uuid: 5ac1c42ad303438f8e7047f5f95b57ac
          name: Measured values
          type: DEPENDENT
          key: carbonio.values
          delay: '0'
          preprocessing:
            - type: PROMETHEUS_TO_JSON
              parameters: ['{vantage=~".*"}']
          master_item:
            key: 'vfs.file.contents[{$CARBONIO.FILE}]'
          lld_macro_paths:
            - {lld_macro: '{#METRIC}', path: '$.name'}
            - {lld_macro: '{#TARGET}', path: '$.labels.target'}
            - {lld_macro: '{#VANTAGE}', path: '$.labels.vantage'}
          item_prototypes:
            - uuid: 4a61e05db9d2479fa020503ecf764d96
              name: '{#METRIC} of {#TARGET}'
              type: DEPENDENT
              key: 'carbonio.value[{#METRIC},{#TARGET},{#VANTAGE}]'
              delay: '0'
              value_type: FLOAT
              preprocessing:
                - type: PROMETHEUS_PATTERN
                  parameters: ['{#METRIC}{target="{#TARGET}",vantage="{#VANTAGE}"}', value, '']
                  error_handler: DISCARD_VALUE # it was not measured this time
              master_item:
                key: 'vfs.file.contents[{$CARBONIO.FILE}]'
