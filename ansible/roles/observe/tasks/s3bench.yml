- name: Measure from this node
  vars:
    carbonio_check_measure: "{{ [carbonio_check_place.stdout_lines[0], 's3bench', '--brief', '--as', inventory_hostname, '--output=json'] + carbonio_check_options }}"
  block:
    - name: Prepare
      ansible.builtin.import_tasks: prepare.yml

    - name: Measure while no other does
      ansible.builtin.command:
        argv: "{{ carbonio_check_measure }}"
        stdin: "{{ carbonio_check_given | to_json | b64encode }}"
        chdir: "{{ carbonio_check_place.stdout_lines[1] }}"
      throttle: 1
      timeout: "{{ carbonio_check_time }}"
      register: carbonio_check_alone
      changed_when: false
      failed_when: false
      ignore_errors: true
      ignore_unreachable: true
      no_log: true

    - name: Say why it measured nothing
      ansible.builtin.fail:
        msg: "{{ carbonio_check_alone.stderr | default(carbonio_check_alone.msg, true) }}"
      # 1 and 3 are verdicts.
      when: carbonio_check_alone.rc | default(2) not in [0, 1, 3]

    - name: Agree when to begin
      ansible.builtin.set_fact:
        carbonio_check_begin: "{{ now().timestamp() + 5 }}"
      run_once: true

    - name: Measure while all do
      ansible.builtin.command:
        argv: "{{ carbonio_check_measure + ['--begin', carbonio_check_begin | string, '--now', now().timestamp() | string] }}"
        stdin: "{{ carbonio_check_given | to_json | b64encode }}"
        chdir: "{{ carbonio_check_place.stdout_lines[1] }}"
      timeout: "{{ carbonio_check_time }}"
      register: carbonio_check_together
      changed_when: false
      failed_when: false
      ignore_errors: true
      ignore_unreachable: true
      no_log: true

    - name: Say why it measured nothing together with others
      ansible.builtin.fail:
        msg: "{{ carbonio_check_together.stderr | default(carbonio_check_together.msg, true) }}"
      when: carbonio_check_together.rc | default(2) not in [0, 1, 3]

    - name: Fetch what it measured
      carbonio.check.keep:
        text: "{{ item.measured.stdout }}"
        file: "{{ carbonio_check_folder }}/{{ inventory_hostname }}{{ item.name }}"
      loop:
        - {name: ' alone', measured: "{{ carbonio_check_alone }}"}
        - {name: '', measured: "{{ carbonio_check_together }}"}
      loop_control:
        label: "{{ item.name }}"
  always:
    - name: Leave
      ansible.builtin.import_tasks: leave.yml
      when: carbonio_check_place.rc | default(1) == 0
