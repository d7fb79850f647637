- name: Listen on the ports that other nodes must reach
  carbonio.check.node:
    step: listen
    arguments: "{{ carbonio_check_options }}"
  timeout: 0
  register: carbonio_check_place
