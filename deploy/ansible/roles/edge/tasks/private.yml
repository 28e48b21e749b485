---
# Founds or joins a private network. The commands write the settings, and the role starts the service as usual.
- name: Read whether this host belongs to the network
  ansible.builtin.stat:
    path: "{{ inxt_data }}/contracts.json"
  register: inxt_own

- name: Get an invitation, unless this host is the first one
  when: not inxt_own.stat.exists and not ansible_check_mode
  block:
    - name: Read which other hosts belong to the network
      ansible.builtin.stat:
        path: "{{ hostvars[item].inxt_data | default(inxt_data) }}/contracts.json"
      delegate_to: "{{ item }}"
      loop: "{{ groups['edges'] | difference([inventory_hostname]) }}"
      ignore_unreachable: true
      register: inxt_others

    # An unused invitation would stay open, so the first success ends the search. In a network of release 0.3.0, only
    # the sequencer succeeds.
    - name: Ask these hosts for an invitation
      ansible.builtin.command:
        argv:
          - "{{ hostvars[item].inxt_home | default(inxt_home) }}/current/bin/inxt"
          - network
          - invite
          - edge
          - --hours=1
          - --uses=1
          - "--data={{ hostvars[item].inxt_data | default(inxt_data) }}"
          - "--config={{ hostvars[item].inxt_config | default(inxt_config) }}/edge.json"
      delegate_to: "{{ item }}"
      loop: "{{ inxt_others.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}"
      when: inxt_asked is not defined or inxt_asked.rc | default(0) != 0
      failed_when: false
      no_log: true
      register: inxt_asked

    - name: Keep the invitation
      ansible.builtin.set_fact:
        inxt_invitation: >-
          {{ inxt_asked.results | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='stdout')
          | first | default('') }}
      no_log: true

    - name: Refuse to found a second network
      ansible.builtin.assert:
        that: >-
          inxt_invitation != '' or (inventory_hostname == groups['edges'][0] and inxt_asked.results | length == 0
          and inxt_others.results | rejectattr('stat', 'defined') | list | length == 0)
        fail_msg: >-
          No edge gave an invitation. Start the sequencer, or run `inxt network take-over` on another edge. A new network is
          founded by the first host of the group, alone in its batch, while all hosts can be reached.
        quiet: true

# On a host of the network, `network create` only applies the settings.
- name: Found or join the network
  ansible.builtin.command:
    argv: "{{ [inxt_release + '/bin/inxt'] + words + paths + settings }}"
    stdin: "{{ inxt_invitation | default('') }}"
  vars:
    founding: "{{ ['network', 'create', '--domain=' + inxt_domain] + (['--email=' + inxt_email] if inxt_email else []) }}"
    words: "{{ ['edge', 'join', '/dev/stdin'] if inxt_invitation | default('') else founding }}"
    paths: [--no-start, --json, "--as={{ inventory_hostname }}", "--data={{ inxt_data }}", "--config={{ inxt_config }}/edge.json"]
    settings: >-
      {{ inxt_settings.items() | map('join', '=') | map('regex_replace', '^', '--set=')
      | map('regex_replace', '=True$', '=on') | map('regex_replace', '=False$', '=off') | list }}
  changed_when: inxt_setup.rc == 0 and (inxt_setup.stdout | from_json).isChanged
  failed_when: false
  no_log: true
  register: inxt_setup
  when: not ansible_check_mode

- name: Require that the command succeeded
  ansible.builtin.assert:
    that: inxt_setup.rc == 0
    fail_msg: "{{ inxt_setup.stderr }}"
    quiet: true
  when: not ansible_check_mode

- name: Remember where the edge answers
  ansible.builtin.set_fact:
    inxt_status_url: "{{ (inxt_setup.stdout | from_json).statusUrl }}"
  when: not ansible_check_mode
