---
- name: Select the release
  ansible.builtin.shell: |
    set -e
    {{ inxt_unpacked | quote }}/bin/inxt --version
    if test -e current && ! test current -ef {{ inxt_unpacked | quote }}; then
      ln -sfn "$(readlink -f current)" previous
    fi
    ln -sfn {{ inxt_unpacked | quote }} current
    if test -L /usr/local/bin/inxt || ! test -e /usr/local/bin/inxt; then
      mkdir -p /usr/local/bin
      ln -sfn {{ inxt_current | quote }}/bin/inxt /usr/local/bin/inxt
    fi
  args:
    chdir: "{{ inxt_home }}"
  register: inxt_selected
  changed_when: true
  when: not inxt_command_upgrades and not ansible_check_mode and 'installed' not in inxt_release.stdout_lines
