- name: Remove the files of the run
  carbonio.check.node:
    step: clean_up
  timeout: 0
