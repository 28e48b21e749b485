---
# The role installs these files once, and `inxt edge upgrade` replaces them with those of each release.
- name: Install the AppArmor profile
  ansible.builtin.shell:
    cmd: >-
      apparmor_parser --replace {{ inxt_shipped | quote }}/apparmor/inxt-edge &&
      install -m 644 {{ inxt_shipped | quote }}/apparmor/inxt-edge /etc/apparmor.d/
    creates: /etc/apparmor.d/inxt-edge
  register: inxt_profile
  when: "'apparmor' in inxt_host.stdout_lines"

- name: Install the unit
  ansible.builtin.command:
    cmd: install -m 644 {{ inxt_shipped | quote }}/systemd/inxt-edge.service /etc/systemd/system/
    creates: /etc/systemd/system/inxt-edge.service
  register: inxt_unit

- name: Start the edge
  ansible.builtin.systemd:
    name: inxt-edge
    enabled: true
    daemon_reload: "{{ inxt_unit.changed }}"
    state: "{{ 'restarted' if inxt_is_outdated or inxt_profile.changed else 'started' }}"
  when: not (ansible_check_mode and inxt_unit is changed)
