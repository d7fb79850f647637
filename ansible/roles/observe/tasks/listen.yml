- name: Listen on this node
  block:
    - name: Prepare
      ansible.builtin.import_tasks: prepare.yml

    - name: Listen where others must reach this node
      ansible.builtin.command:
        # Should nobody come to stop it, it gives the ports back by itself.
        argv: "{{ [carbonio_check_place.stdout_lines[0], 'listen', '--brief', '--as', inventory_hostname, '--deadline=' ~ (carbonio_check_left | int + 3 * carbonio_check_grace) ~ 's'] + carbonio_check_options + [carbonio_check_place.stdout_lines[1]] }}"
        stdin: "{{ carbonio_check_given | to_json | b64encode }}"
        chdir: "{{ carbonio_check_place.stdout_lines[1] }}"
      timeout: "{{ [carbonio_check_to_prepare | int, carbonio_check_patience] | min }}"
      register: carbonio_check_listening
      changed_when: false
      ignore_errors: true
      ignore_unreachable: true
      no_log: true

    - name: Say why it does not listen
      ansible.builtin.fail:
        msg: "{{ carbonio_check_listening.stderr | default(carbonio_check_listening.msg, true) }}"
      when: carbonio_check_listening.rc | default(1) != 0
  always:
    - name: Leave
      ansible.builtin.import_tasks: leave.yml
      when:
        - carbonio_check_place.rc | default(1) == 0
        - carbonio_check_listening.rc | default(1) != 0
