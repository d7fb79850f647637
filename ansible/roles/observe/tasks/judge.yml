- name: Evaluate the results on the control node
  delegate_to: localhost
  run_once: true
  vars:
    ansible_become: false
  block:
    - name: Evaluate the results of all nodes
      ansible.builtin.shell:
        cmd: exec {{ ([carbonio_check_program, 'judge', '--output=tty'] + carbonio_check_config_options + [carbonio_check_folder]) | map('quote') | join(' ') }}/*
        chdir: "{{ '.' | realpath }}"
      register: carbonio_check_report
      changed_when: false
      failed_when: carbonio_check_report.rc == 2

    # A registered variable belongs to the nodes. Users' later plays also read it on localhost.
    - name: Store the report on localhost
      ansible.builtin.set_fact:
        carbonio_check_report: "{{ carbonio_check_report }}"
      delegate_facts: true

    - name: Show the report
      ansible.builtin.debug:
        var: carbonio_check_report.stdout_lines
      failed_when: carbonio_check_fail | bool and carbonio_check_report.rc != 0
