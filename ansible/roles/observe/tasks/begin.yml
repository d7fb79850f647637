- name: Begin
  ansible.builtin.set_fact:
    carbonio_check_end: "{{ now().timestamp() + carbonio_check_time | int }}"
    # So that ssh notices a node that is cut off. Of two values it takes the first, the user's.
    carbonio_check_ssh_args: >-
      {{ ansible_ssh_args | default(lookup('ansible.builtin.config', 'ssh_args', plugin_type='connection', plugin_name='ssh')) }}
      -o ServerAliveInterval=10
