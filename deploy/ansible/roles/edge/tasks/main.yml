---
- name: Inspect the host
  ansible.builtin.shell: |
    if test -d /run/systemd/system; then echo systemd; fi
    if grep -qs '^\s*ExecStart\s*=' /etc/systemd/system/inxt-edge.service.d/*.conf; then echo overridden; fi
    if test -e {{ inxt_config | quote }}/edge.json; then echo configured; fi
    if test -e {{ inxt_data | quote }}/contracts.json; then echo member; fi
    if grep -qsx 1 /proc/sys/kernel/apparmor_restrict_unprivileged_userns; then echo apparmor; fi
  register: inxt_host
  changed_when: false
  check_mode: false

- name: Install the edge
  ansible.builtin.include_tasks: present.yml
  when: inxt_state == 'present'

- name: Remove the edge
  ansible.builtin.include_tasks: absent.yml
  when: inxt_state == 'absent'
