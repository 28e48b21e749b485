---
# `inxt network create` and `inxt edge join` install the user, the packages and the unit. An open network has no such
# command.
inxt_command_installs_service: "{{ inxt_domain != '' and inxt_service == 'systemd' and inxt_user == 'inxt' }}"
inxt_archive_file: "{{ lookup('ansible.builtin.first_found', inxt_archive) }}"
# Two builds may have the same version. Directly in this folder, the upgrade makes hard links instead of a copy.
inxt_unpacked: "{{ inxt_home }}/archive-{{ inxt_archive_stat.stat.checksum[:12] }}"
inxt_current: "{{ inxt_home }}/current"
inxt_shipped: "{{ inxt_current }}/node_modules/inxt/deploy"
