carbonio_check_folder: "{{ carbonio_check_results }}/{{ carbonio_check_given.run }}"
carbonio_check_config_options: "{{ [carbonio_check_config] | flatten | map('regex_replace', '^', '--config=') | list }}"

# Every task on a node has one of these limits, in seconds: Ansible itself waits for ever.
carbonio_check_left: "{{ [1, (carbonio_check_end | float - now().timestamp()) | int] | max if carbonio_check_end is defined else carbonio_check_time }}"
# Where all wait for the last one to listen, half of the time is kept for looking.
carbonio_check_to_prepare: "{{ [1, carbonio_check_left | int - (carbonio_check_time | int // 2 if carbonio_check_listen | bool else 0)] | max }}"
# For a task that takes a moment on a node that works.
carbonio_check_patience: 120
# After the deadline a node may still say what it saw, and clean up.
carbonio_check_grace: 15
carbonio_check_to_finish: "{{ [carbonio_check_left | int + carbonio_check_grace, carbonio_check_patience] | min }}"
