carbonio_check_program: >-
  {{ (lookup('ansible.builtin.env', 'PATH').split(':') + ['/usr/bin', '/usr/local/bin']) | select('abs')
     | product(['carbonio-check']) | map('join', '/') | select('file') | first | default('carbonio-check') }}
carbonio_check_results: "{{ lookup('ansible.builtin.env', 'PWD') }}/carbonio-check-results"
carbonio_check_config: []
carbonio_check_subjects: []
carbonio_check_options: []
carbonio_check_time: 600
carbonio_check_keep: false
carbonio_check_listen: false
carbonio_check_fail: true
carbonio_check_given: "{{ carbonio_check_brief if carbonio_check_brief is defined else carbonio_check_prepared.stdout | from_json }}"
