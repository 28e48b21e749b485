---
- name: Read which other hosts belong to the network
  ansible.builtin.stat:
    path: "{{ hostvars[item].inxt_data | default(inxt_data) }}/contracts.json"
  delegate_to: "{{ item }}"
  loop: "{{ groups['edges'] | reject('eq', inventory_hostname) | list }}"
  ignore_unreachable: true
  register: inxt_others

# An unused invitation would stay open, so the first success ends the search.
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
  loop: >-
    {{ inxt_others.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}
  when: inxt_asked is not defined or inxt_asked.rc | default(0) != 0
  changed_when: inxt_asked.rc == 0
  failed_when: false
  no_log: true
  register: inxt_asked

- name: Keep the invitation
  ansible.builtin.set_fact:
    inxt_invitation: >-
      {{ inxt_asked.results | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='stdout')
      | first | default('') }}
  no_log: true

- name: Refuse to create a second network
  ansible.builtin.assert:
    that: >-
      inventory_hostname == groups['edges'][0] and inxt_asked.results | length == 0
      and inxt_others.results | rejectattr('stat', 'defined') | list | length == 0
    fail_msg: >-
      No edge gave an invitation. Start the sequencer, or run `inxt network take-over` on another edge. A new network is
      created by the first host of the group, alone in its batch, while all hosts can be reached.
      {{ inxt_asked.results | map(attribute='stderr', default='') | join(' ') }}
    quiet: true
  when: inxt_invitation == ''
