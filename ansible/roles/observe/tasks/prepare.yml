- name: Find or copy the program
  carbonio.check.node:
    step: prepare
  timeout: 0
  register: carbonio_check_place
