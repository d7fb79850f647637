- name: Stop listening
  block:
    - name: Ask who came
      ansible.builtin.shell:
        cmd: rm listening; for try in $(seq 200); do [ -e heard ] && break; sleep 0.1; done; cat heard
        chdir: "{{ carbonio_check_place.stdout_lines[1] }}"
      timeout: "{{ carbonio_check_to_finish }}"
      register: carbonio_check_heard
      changed_when: false

    - name: Fetch who came
      carbonio.check.keep:
        text: "{{ carbonio_check_heard.stdout }}"
        file: "{{ carbonio_check_folder }}/{{ inventory_hostname }} heard"
  always:
    - name: Leave
      ansible.builtin.import_tasks: leave.yml
