# For the nodes on which a run did not come to its end.
- name: Clean up
  hosts: "{{ carbonio_check_hosts | join(',') }}"
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars:
    carbonio_check_end: 0 # it is over
    ansible_pipelining: true
    ansible_ssh_pipelining: true
  tasks:
    - name: Leave
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: leave
