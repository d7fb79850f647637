# Each play names its strategy and says any_errors_fatal, because ansible.cfg may say otherwise.
# None is for localhost, which --limit leaves out.
- name: Prepare
  # Without hosts Ansible would skip every play, and exit with 0.
  hosts: "{{ 'all' if groups['all'] else undef(hint='nothing was checked: the inventory is missing or has no hosts') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Brief
      ansible.builtin.include_role:
        name: carbonio.check.observe
        tasks_from: brief
      when: carbonio_check_brief is not defined
    - name: Begin
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: begin

- name: Listen on every node, before anybody looks
  hosts: &listeners "{{ 'all' if carbonio_check_listen | default(false) | bool else '!all' }}"
  gather_facts: false
  # A slow node does not hold up the others.
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: &connection
    # What the nodes need to know may hold secrets. With pipelining it goes through standard
    # input, else through a file on the node.
    ansible_pipelining: true
    ansible_ssh_pipelining: true
    ansible_ssh_args: "{{ carbonio_check_ssh_args }}"
  tasks:
    - name: Listen
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: listen

- name: Look from every node
  hosts: all
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: *connection
  roles:
    - role: carbonio.check.observe

- name: Ask every node who came
  hosts: *listeners
  gather_facts: false
  strategy: ansible.builtin.free
  any_errors_fatal: false
  vars: *connection
  tasks:
    - name: Ask
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: heard

- name: Judge
  hosts: "{{ '!all' if carbonio_check_brief is defined else 'all' }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  tasks:
    - name: Judge
      ansible.builtin.import_role:
        name: carbonio.check.observe
        tasks_from: judge
