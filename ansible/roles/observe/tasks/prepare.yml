- name: Refuse to leave secrets on the node
  ansible.builtin.assert:
    that: not lookup('ansible.builtin.config', 'DEFAULT_KEEP_REMOTE_FILES')
    fail_msg: "unset keep_remote_files, or ANSIBLE_KEEP_REMOTE_FILES: what the node is told may hold secrets, and would stay there"
    quiet: true

- name: Find the program, and a place for this run
  ansible.builtin.command:
    argv:
      - /bin/sh
      - -s
      - "{{ carbonio_check_given.program.version }}"
      - "{{ carbonio_check_given.program.digest }}"
      - "{{ carbonio_check_given.program.architecture }}"
      - "{{ carbonio_check_given.run }}"
      - "{{ carbonio_check_longest | default(carbonio_check_time) | int + carbonio_check_patience }}"
      - "{{ carbonio_check_control | default('any', true) }}"
      - "{{ 'keep' if carbonio_check_keep | bool else 'remove' }}"
    stdin: "{{ query('ansible.builtin.file', 'remove.sh', 'prepare.sh') | join('\n') }}"
  vars:
    # Or the node's journal gets the whole script. Unlike no_log, this hides no error.
    ansible_no_target_syslog: true
  timeout: "{{ [carbonio_check_to_prepare | int, carbonio_check_patience] | min }}"
  register: carbonio_check_place
  changed_when: false

- name: Copy the program
  ansible.builtin.copy:
    src: "{{ carbonio_check_program }}"
    dest: "{{ carbonio_check_place.stdout_lines[0] }}"
    mode: '0700'
  timeout: "{{ carbonio_check_to_prepare }}"
  when: carbonio_check_place.stdout_lines | length > 2
