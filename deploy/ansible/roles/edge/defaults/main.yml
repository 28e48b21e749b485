---
# Release archive on the control machine, made by `npm run bundle`.
inxt_archive: ""
# Options of `inxt edge upgrade`, such as --backup-folder=/mnt/backups.
inxt_upgrade_options: []
# Content of edge.json.
inxt_settings: {}
# Further files of the configuration folder: name on the host, path on the control machine.
inxt_files: {}
# With a domain, the hosts of the group `edges` form a private network. The address is for the certificate authority.
inxt_domain: ""
inxt_email: ""
inxt_state: present
inxt_remove_data: false
inxt_releases_kept: 2
# Seconds until an edge that the role has started must serve. A first start reads the whole history of the chain.
inxt_ready_timeout: 600

inxt_home: /opt/inxt
inxt_config: /etc/inxt
inxt_data: /var/lib/inxt
inxt_user: inxt
# Where the role asks whether an edge of an open network serves.
inxt_status_url: >-
  http://{{ inxt_settings['edge.address'] | default('127.0.0.1') }}:{{
  inxt_settings['http.port'] | default(8080) }}/inxt/status
# systemd, or plain for hosts without it.
inxt_service: "{{ 'systemd' if 'systemd' in inxt_host.stdout_lines else 'plain' }}"
# Debian packages for Node.js, functions and key-value stores. A system without apt must have them already.
inxt_packages: "{{ ['libatomic1'] + ([] if inxt_command_installs_service else ['bubblewrap', 'redis-tools']) }}"
