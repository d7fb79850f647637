- name: Set the deadline and the SSH options
  ansible.builtin.set_fact:
    carbonio_check_end: "{{ now().timestamp() + carbonio_check_time | int }}"
    # ServerAliveInterval lets ssh notice a lost connection. The user's own value wins, because ssh uses the first one.
    # Ansible's default -C is dropped. The program and the results are already compressed, and compressing them again
    # takes the control node almost a second for each copy.
    carbonio_check_ssh_args: >-
      {{ ansible_ssh_args | default(lookup('ansible.builtin.config', 'ssh_args', plugin_type='connection', plugin_name='ssh'))
      | regex_replace('^-C ', '') }}
      -o ServerAliveInterval=10
