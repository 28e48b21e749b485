---
# `inxt edge upgrade` needs systemd and the shipped ExecStart. On other hosts, the role restarts the edge, which then
# saves its data and tests itself.
inxt_command_upgrades: "{{ inxt_service == 'systemd' and 'overridden' not in inxt_host.stdout_lines }}"
# `inxt network create` and `inxt edge join` install the user, the packages and the unit. In an open network, the role
# does that itself, because `inxt edge join` would wait for the funds.
inxt_command_installs_service: "{{ inxt_domain != '' and inxt_command_upgrades and inxt_user == 'inxt' }}"
inxt_archive_file: "{{ lookup('ansible.builtin.first_found', inxt_archive) }}"
# Two builds may have the same version. Directly in this folder, the upgrade makes hard links instead of a copy.
inxt_unpacked: "{{ inxt_home }}/archive-{{ inxt_archive_stat.stat.checksum[:12] }}"
inxt_current: "{{ inxt_home }}/current"
inxt_shipped: "{{ inxt_unpacked }}/node_modules/inxt/deploy"
