- name: Run the checks
  carbonio.check.node:
    step: observe
    # When listening, listen.yml has prepared the node, and heard.yml will clean up.
    place: "{{ carbonio_check_place.stdout_lines if carbonio_check_listen | bool else [] }}"
    clean_up: "{{ not carbonio_check_listen | bool }}"
    arguments: "{{ carbonio_check_options + carbonio_check_subjects }}"
    output: "{{ carbonio_check_folder }}/{{ inventory_hostname }}"
  timeout: 0
