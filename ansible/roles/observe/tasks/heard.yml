- name: Stop listening and collect the received connections
  carbonio.check.node:
    step: stop_listening
    place: "{{ carbonio_check_place.stdout_lines }}"
    output: "{{ carbonio_check_folder }}/{{ inventory_hostname }} heard"
    clean_up: true
  timeout: 0
