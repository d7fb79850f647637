# The settings of the plays are explained in all.yml.
- name: Prepare the run
  hosts: "{{ carbonio_check_hosts | join(',') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Start the run
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: begin

- name: Measure the object storage
  hosts: "{{ carbonio_check_hosts | join(',') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  vars:
    ansible_pipelining: true
    ansible_ssh_pipelining: true
    ansible_ssh_args: "{{ carbonio_check_ssh_args }}"
  tasks:
    - name: Run the benchmark
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: s3bench
