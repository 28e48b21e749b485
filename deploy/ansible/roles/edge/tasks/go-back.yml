---
# The format is read after the stop, because the edge may convert the data until then. A data folder without a mark, and
# a release that names no format, have format 1.
- name: Stop the new release, and start the earlier one if it can open the data # noqa: risky-shell-pipe no-handler
  ansible.builtin.shell: |
    set -e
    control() { {{ 'systemctl "$1" inxt-edge' if inxt_service == 'systemd' else './inxt-edge "$1"' }}; }
    format() { grep -so "\"$1\": *[0-9]*" "$2" | grep -o '[0-9][0-9]*' || echo 1; }
    test -e previous || exit 0
    control stop >&2
    found=$(format version {{ inxt_data | quote }}/format.json)
    if test "$found" -gt "$(format dataFormat previous/node_modules/inxt/package.json)"; then
      echo 'It has converted the data, so it stays installed and is stopped. See "Go back" in deploy/ansible/README.md.'
      exit
    fi
    mv -T previous current
    control start >&2
    echo 'The earlier release was started again, with all data.'
  args:
    chdir: "{{ inxt_home }}"
  register: inxt_way_back
  changed_when: inxt_way_back.stdout != ''
  failed_when: false
  when: inxt_selected is changed

- name: Stop the play
  ansible.builtin.fail:
    msg: >-
      The edge does not serve with {{ inxt_archive | basename }}.
      {{ 'Going back has failed too: ' + inxt_way_back.stderr if inxt_way_back.rc | default(0) != 0
      else inxt_way_back.stdout | default('') }}
      Run `sudo inxt doctor` on the host, and read
      {{ '`journalctl -u inxt-edge`' if inxt_service == 'systemd' else inxt_data + '/edge.log' }}.
