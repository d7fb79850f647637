# carbonio-check fleet runs this playbook for the nodes on which a run did not finish.
- name: Clean up after an unfinished run
  hosts: "{{ carbonio_check_hosts | join(',') }}"
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars:
    carbonio_check_end: 0 # The deadline has passed.
    ansible_pipelining: true
    ansible_ssh_pipelining: true
  tasks:
    - name: Clean up
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: leave
