- name: Look at this node
  block:
    - name: Prepare
      ansible.builtin.include_tasks: prepare.yml
      when: not carbonio_check_listen | bool

    - name: Observe
      ansible.builtin.command:
        argv: "{{ [carbonio_check_place.stdout_lines[0], 'observe', '--brief', '--as', inventory_hostname, '--deadline=' ~ carbonio_check_left ~ 's'] + carbonio_check_options + carbonio_check_subjects }}"
        stdin: "{{ carbonio_check_given | to_json | b64encode }}"
        chdir: "{{ carbonio_check_place.stdout_lines[1] }}"
      # The program ends by itself, and writes what it saw until then.
      timeout: "{{ carbonio_check_left | int + carbonio_check_grace }}"
      register: carbonio_check_seen
      changed_when: false
      failed_when: false
      # no_log hides why it failed, so the next task says that.
      ignore_errors: true
      ignore_unreachable: true
      no_log: true

    - name: Say why it saw nothing
      ansible.builtin.fail:
        msg: "{{ carbonio_check_seen.stderr | default(carbonio_check_seen.msg, true) | default('carbonio-check said nothing') }}"
      when: carbonio_check_seen.rc | default(1) not in [0, 130]

    - name: Fetch what it saw
      carbonio.check.keep:
        text: "{{ carbonio_check_seen.stdout }}"
        file: "{{ carbonio_check_folder }}/{{ inventory_hostname }}"
  always:
    - name: Leave
      ansible.builtin.import_tasks: leave.yml
      when:
        - carbonio_check_place.rc | default(1) == 0
        - not carbonio_check_listen | bool or carbonio_check_seen.rc | default(1) not in [0, 130]
