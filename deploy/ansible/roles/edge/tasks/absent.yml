---
# `inxt edge uninstall` would also leave the network and delete the data.
- name: Stop the edge without systemd
  ansible.builtin.command:
    argv: ["{{ inxt_home }}/inxt-edge", stop]
    removes: "{{ inxt_home }}/inxt-edge"

- name: Remove the schedule of backups
  ansible.builtin.shell: # noqa: command-instead-of-module
    cmd: |
      set -e
      systemctl disable --now inxt-backup.timer
      rm -f /etc/systemd/system/inxt-backup.timer /etc/systemd/system/inxt-backup.service
      systemctl daemon-reload
    removes: /etc/systemd/system/inxt-backup.timer

- name: Remove the units
  ansible.builtin.shell: # noqa: command-instead-of-module
    cmd: |
      set -e
      cd /etc/systemd/system
      systemctl disable --now inxt-edge
      if test -e inxt-hosting.service; then
        systemctl disable --now inxt-hosting
        {{ inxt_current | quote }}/bin/inxt edge runtime --end-all
      fi
      rm -f {{ item }}/inxt-edge.service inxt-hosting.service
      systemctl daemon-reload
    removes: "{{ item }}/inxt-edge.service"
  # The Debian package keeps the unit in the second folder.
  loop: [/etc/systemd/system, /usr/lib/systemd/system]
  when: inxt_service == 'systemd'

- name: Unload and delete the AppArmor profile
  ansible.builtin.shell:
    cmd: apparmor_parser --remove /etc/apparmor.d/inxt-edge; rm /etc/apparmor.d/inxt-edge
    removes: /etc/apparmor.d/inxt-edge

- name: Remove the releases and the command
  ansible.builtin.shell:
    cmd: |
      set -e
      if test /usr/local/bin/inxt -ef {{ inxt_current | quote }}/bin/inxt; then rm /usr/local/bin/inxt; fi
      if test -L /opt/inxt && test /opt/inxt -ef {{ inxt_home | quote }}; then rm /opt/inxt; fi
      rm -rf {{ inxt_home | quote }}
    removes: "{{ inxt_home }}"

- name: Remove identity, content and settings
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - "{{ inxt_data }}"
    - "{{ inxt_config }}"
  when: inxt_remove_data | bool
