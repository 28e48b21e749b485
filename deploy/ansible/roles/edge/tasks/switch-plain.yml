---
# `inxt edge upgrade` needs systemd. The role never goes back by itself, because the data may have been converted.
- name: Select the release, and restart the edge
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
    if test -e inxt-edge; then ./inxt-edge restart; fi
    ln -sfn . {{ inxt_unpacked | quote }}/installed
  args:
    chdir: "{{ inxt_home }}"
  changed_when: true
