carbonio_check_program: "{{ ['/usr/bin/carbonio-check', '/usr/local/bin/carbonio-check'] | select('file') | first | default('/usr/bin/carbonio-check') }}"
carbonio_check_results: "{{ lookup('ansible.builtin.env', 'PWD') }}/carbonio-check-results"
carbonio_check_config: []
carbonio_check_subjects: []
carbonio_check_options: []
carbonio_check_time: 600
carbonio_check_keep: false
carbonio_check_listen: false
carbonio_check_fail: false
carbonio_check_given: "{{ carbonio_check_brief if carbonio_check_brief is defined else carbonio_check_prepared.stdout | from_json }}"
