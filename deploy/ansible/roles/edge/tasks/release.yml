---
- name: Require a release archive
  ansible.builtin.assert:
    that: inxt_archive is regex('inxt-[^/]+-linux-[^/]+\.tar\.gz$')
    fail_msg: "Set inxt_archive to the archive that `npm run bundle` wrote."
    quiet: true

- name: Read the checksum of the archive
  ansible.builtin.stat:
    path: "{{ inxt_archive_file }}"
    follow: true
  delegate_to: localhost
  vars:
    ansible_become: false
  register: inxt_archive_stat

- name: Compare the installed release with the archive
  ansible.builtin.shell: |
    if test -d {{ inxt_unpacked | quote }}; then echo unpacked; fi
    if test {{ inxt_unpacked | quote }}/installed -ef {{ inxt_current | quote }}; then echo installed; fi
  register: inxt_release
  changed_when: ansible_check_mode and 'installed' not in inxt_release.stdout_lines
  check_mode: false

- name: Put the archive on the host
  when: not ansible_check_mode and 'unpacked' not in inxt_release.stdout_lines
  block:
    - name: Upload the archive
      ansible.builtin.copy:
        src: "{{ inxt_archive_file }}"
        dest: "{{ inxt_home }}/.upload/"
        mode: "0600"
        directory_mode: "0755"
    # The module unarchive reads the archive three times, and an interrupted run would leave half a release.
    - name: Unpack the archive # noqa: command-instead-of-module
      ansible.builtin.shell: |
        set -e
        trap 'rm -rf .upload' EXIT
        mkdir -p -m 755 .upload/release
        archive=.upload/{{ inxt_archive_file | basename | quote }}
        tar -xzf "$archive" --no-same-owner --strip-components=1 -C .upload/release
        touch .upload/release
        mv .upload/release {{ inxt_unpacked | quote }}
      args:
        chdir: "{{ inxt_home }}"
      changed_when: true

- name: Switch to the release
  ansible.builtin.include_tasks: upgrade.yml
  when: inxt_command_upgrades and not ansible_check_mode and 'installed' not in inxt_release.stdout_lines
