carbonio_check_folder: "{{ carbonio_check_results }}/{{ carbonio_check_given.run }}"
carbonio_check_config_options: "{{ [carbonio_check_config] | flatten | map('regex_replace', '^', '--config=') | list }}"
