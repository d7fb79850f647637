- name: Prepare the control node
  delegate_to: localhost
  run_once: true
  vars:
    ansible_become: false
  block:
    - name: Write down what the nodes need to know
      ansible.builtin.command:
        argv: "{{ [carbonio_check_program, 'brief'] + ansible_inventory_sources | map('regex_replace', '^', '--inventory=') | list + carbonio_check_config_options }}"
        chdir: "{{ '.' | realpath }}"
      register: carbonio_check_prepared
      changed_when: false
      failed_when: false
      no_log: true

    - name: Say why that failed
      ansible.builtin.fail:
        msg: >-
          {{ carbonio_check_prepared.stderr | default(carbonio_check_program ~ ' cannot be run on the control node:
          install carbonio-check there, or set carbonio_check_program', true) }}
      when: carbonio_check_prepared.rc | default(1) != 0

    - name: Make a folder for what they see
      ansible.builtin.file:
        path: "{{ carbonio_check_folder | realpath }}"
        state: directory
        mode: '0700'
