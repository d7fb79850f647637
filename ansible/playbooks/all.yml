# Each play sets strategy and any_errors_fatal, because ansible.cfg may have other defaults.
# No play targets localhost, because --limit would exclude it.
- name: Prepare the control node, unless carbonio-check fleet has done so
  hosts: &unless_fleet "{{ '!all' if carbonio_check_brief is defined else 'all' }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Prepare the control node
      ansible.builtin.include_role:
        name: carbonio.check.observe
        tasks_from: brief

- name: Prepare the run
  # Without hosts Ansible would skip every play, and exit with 0.
  hosts: "{{ 'all' if groups['all'] else undef(hint='nothing was checked because the inventory is missing or has no hosts') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Start the run
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: begin

- name: Open the ports on every node before the checks start
  hosts: &listeners "{{ 'all' if carbonio_check_listen | default(false) | bool else '!all' }}"
  gather_facts: false
  # A slow node does not hold up the others.
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: &connection
    # The request for the nodes may hold secrets. With pipelining it is sent through standard
    # input. Without pipelining it would be written to a temporary file on the node.
    ansible_pipelining: true
    ansible_ssh_pipelining: true
    ansible_ssh_args: "{{ carbonio_check_ssh_args }}"
  tasks:
    - name: Start listening
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: listen

- name: Run the checks on every node
  hosts: all
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: *connection
  roles:
    - role: carbonio.check.observe

- name: Collect the connections that every node received
  hosts: *listeners
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: *connection
  tasks:
    - name: Stop listening
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: heard

- name: Evaluate the results
  hosts: *unless_fleet
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Evaluate and report
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: judge
