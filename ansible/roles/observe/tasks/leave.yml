- name: Leave nothing behind
  ansible.builtin.command:
    argv: [/bin/sh, -s, "{{ carbonio_check_given.run }}", "{{ 'keep' if carbonio_check_keep | bool else 'remove' }}"]
    stdin: "{{ query('ansible.builtin.file', 'remove.sh', 'leave.sh') | join('\n') }}"
  vars:
    ansible_no_target_syslog: true
  timeout: "{{ carbonio_check_to_finish }}"
  changed_when: true
