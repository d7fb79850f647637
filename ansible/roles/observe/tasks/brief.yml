- name: Prepare the control node
  delegate_to: localhost
  run_once: true
  vars:
    ansible_become: false
  block:
    - name: Create the request for the nodes
      ansible.builtin.command:
        argv: "{{ [carbonio_check_program, 'brief'] + ansible_inventory_sources | map('regex_replace', '^', '--inventory=') | list + carbonio_check_config_options }}"
        chdir: "{{ '.' | realpath }}"
      register: carbonio_check_prepared
      changed_when: false
      failed_when: false
      no_log: true

    # The task above uses no_log, which also hides its error.
    - name: Report why the request could not be created
      ansible.builtin.fail:
        msg: >-
          {{ carbonio_check_prepared.stderr | default(carbonio_check_program ~ ' cannot be run on the control node.
          Install carbonio-check there, or set carbonio_check_program', true) }}
      when: carbonio_check_prepared.rc | default(1) != 0

    - name: Create the results directory
      ansible.builtin.file:
        path: "{{ carbonio_check_folder | realpath }}"
        state: directory
        mode: '0700'
