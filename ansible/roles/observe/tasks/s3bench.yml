- name: Prepare the node
  ansible.builtin.import_tasks: prepare.yml

- name: Measure from one node at a time
  carbonio.check.node:
    step: benchmark
    place: "{{ carbonio_check_place.stdout_lines }}"
    arguments: "{{ carbonio_check_options }}"
    output: "{{ carbonio_check_folder }}/{{ inventory_hostname }} alone"
  throttle: 1
  timeout: 0

- name: Set a common start time
  ansible.builtin.set_fact:
    carbonio_check_begin: "{{ now().timestamp() + 5 }}"
  run_once: true

- name: Measure from all nodes together
  carbonio.check.node:
    step: benchmark
    place: "{{ carbonio_check_place.stdout_lines }}"
    arguments: "{{ carbonio_check_options + ['--begin', carbonio_check_begin | string, '--now', now().timestamp() | string] }}"
    output: "{{ carbonio_check_folder }}/{{ inventory_hostname }}"
    clean_up: true
  timeout: 0
