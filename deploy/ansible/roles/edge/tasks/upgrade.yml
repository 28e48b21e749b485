---
- name: Link /opt/inxt, from which the service runs
  ansible.builtin.shell: test /opt/inxt -ef {{ inxt_home | quote }} || ln -svT {{ inxt_home | quote }} /opt/inxt
  register: inxt_link
  changed_when: inxt_link.stdout != ''
  when: inxt_home != '/opt/inxt'

# The command of the later release runs, because it knows what differs between the two. On a new host, it only installs
# the release and links `inxt`.
- name: Run inxt edge upgrade # noqa: risky-shell-pipe
  ansible.builtin.shell: |
    set -e
    release={{ inxt_unpacked | quote }}
    command="$release/bin/inxt"
    installed={{ inxt_current | quote }}/bin/inxt
    version() { "$1" --version 2>/dev/null | cut -d ' ' -f 1; }
    { version "$installed"; version "$command"; } | sort -CV || command=$installed
    "$command" edge upgrade "$release" {{ inxt_upgrade_options | map('quote') | join(' ') }} 2>&1
    ln -sfn "$(readlink -f {{ inxt_current | quote }})" "$release/installed"
  environment:
    NO_COLOR: "1"
    TERM: dumb
  register: inxt_upgrade
  changed_when: inxt_upgrade.rc == 0
  failed_when: false

# On a new host, the command would advise a set-up that the role is about to make.
- name: Show the result of the upgrade
  ansible.builtin.debug:
    msg: "{{ (inxt_upgrade.stdout_lines + inxt_upgrade.stderr_lines) | select | list }}"
  failed_when: inxt_upgrade.rc != 0
  when: inxt_upgrade.rc != 0 or 'configured' in inxt_host.stdout_lines
