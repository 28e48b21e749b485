---
- name: Get an invitation, unless this host is the first one
  ansible.builtin.include_tasks: invitation.yml
  when: not ansible_check_mode and 'member' not in inxt_host.stdout_lines

# On a host of the network, `network create` only applies the settings. For a new network, it prints invitations.
- name: Create or join the network
  ansible.builtin.command:
    argv: "{{ [release + '/bin/inxt'] + words + options + settings }}"
    stdin: "{{ inxt_invitation | default('') }}"
  vars:
    release: "{{ inxt_current if inxt_command_upgrades else inxt_unpacked }}"
    create: "{{ ['network', 'create', '--domain=' + inxt_domain] + (['--email=' + inxt_email] if inxt_email else []) }}"
    words: "{{ ['edge', 'join', '/dev/stdin'] if inxt_invitation | default('') else create }}"
    options: >-
      {{ ['--json', '--as=' + inventory_hostname, '--data=' + inxt_data, '--config=' + inxt_config + '/edge.json']
      + ([] if inxt_command_installs_service else ['--no-start']) }}
    settings: >-
      {{ inxt_settings.items() | map('join', '=') | map('regex_replace', '^', '--set=')
      | map('regex_replace', '=True$', '=on') | map('regex_replace', '=False$', '=off') | list }}
  changed_when: inxt_setup.rc == 0 and (inxt_setup.stdout | from_json).isChanged
  failed_when: false
  no_log: true
  register: inxt_setup
  when: not ansible_check_mode

- name: Show the result of the set-up
  ansible.builtin.debug:
    msg: "{{ inxt_setup.stderr_lines | select | list or inxt_setup.msg }}"
  failed_when: inxt_setup.rc != 0
  when: not ansible_check_mode and (inxt_setup.rc != 0 or inxt_setup.stderr != '')

# The command has no dry run, so this file lets check mode report changed settings.
- name: Record the applied settings
  ansible.builtin.copy:
    content: "{{ [inxt_domain, inxt_email, inxt_settings] | to_json(sort_keys=true) | hash('sha256') }}\n"
    dest: "{{ inxt_home }}/settings.sha256"
    mode: "0600"
