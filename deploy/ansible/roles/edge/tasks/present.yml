---
- name: Require a release archive
  ansible.builtin.assert:
    that: inxt_archive is regex('inxt-[^/]+-linux-[^/]+\.tar\.gz$')
    fail_msg: "Set inxt_archive to the archive that `npm run bundle` wrote."
    quiet: true

- name: Look for glibc
  ansible.builtin.command: getconf GNU_LIBC_VERSION
  register: inxt_glibc
  changed_when: false
  failed_when: false
  check_mode: false

- name: Require glibc
  ansible.builtin.assert:
    that: inxt_glibc.rc == 0 and inxt_glibc.stdout.split()[1] is version('2.28', '>=')
    fail_msg: "An edge needs glibc 2.28 or later. Systems with musl, such as Alpine, are not supported."
    quiet: true

- name: Name the release
  ansible.builtin.set_fact:
    inxt_release: "{{ inxt_home }}/releases/{{ inxt_archive | basename | regex_replace('\\.tar\\.gz$', '') }}"

# The module apt would first install its own Python library.
- name: Install the engine of stores and its sandbox
  ansible.builtin.shell: |
    dpkg -s {{ inxt_packages | map('quote') | join(' ') }} >/dev/null 2>&1 && exit
    apt-get update -q && apt-get install -qy --no-install-recommends {{ inxt_packages | map('quote') | join(' ') }}
  environment:
    DEBIAN_FRONTEND: noninteractive
  register: inxt_installed
  changed_when: inxt_installed.stdout != ''
  when: inxt_packages | length > 0

- name: Create the group of the service
  ansible.builtin.group:
    name: "{{ inxt_user }}"
    system: true
  when: inxt_user != 'root'

- name: Create the user of the service
  ansible.builtin.user:
    name: "{{ inxt_user }}"
    group: "{{ inxt_user }}"
    home: "{{ inxt_data }}"
    create_home: false
    shell: /usr/sbin/nologin
    system: true
  when: inxt_user != 'root'

- name: Create the folders of releases and configuration
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop:
    - "{{ inxt_home }}/releases"
    - "{{ inxt_config }}"

- name: Create the data folder
  ansible.builtin.file:
    path: "{{ inxt_data }}"
    state: directory
    owner: "{{ inxt_user }}"
    group: "{{ inxt_user }}"
    mode: "0700"

- name: Unpack the release
  ansible.builtin.unarchive:
    src: "{{ inxt_archive }}"
    dest: "{{ inxt_home }}/releases"
    creates: "{{ inxt_release }}/bin/inxt"
    owner: root
    group: root

- name: Write the settings
  ansible.builtin.copy:
    content: "{{ inxt_settings | to_nice_json(sort_keys=true) }}\n"
    dest: "{{ inxt_config }}/edge.json"
    owner: root
    group: "{{ inxt_user }}"
    mode: "0640"
  register: inxt_settings_file
  when: inxt_domain == ''

- name: Copy further files of the configuration
  ansible.builtin.copy:
    src: "{{ item.value }}"
    dest: "{{ inxt_config }}/{{ item.key }}"
    owner: "{{ inxt_user }}"
    group: "{{ inxt_user }}"
    mode: "0400"
  loop: "{{ inxt_files | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  register: inxt_other_files

- name: Set up the private network
  ansible.builtin.include_tasks: private.yml
  when: inxt_domain != ''

- name: Read which release runs
  ansible.builtin.stat:
    path: "{{ inxt_home }}/current"
  register: inxt_current

- name: Remember the previous release
  ansible.builtin.set_fact:
    inxt_previous: "{{ inxt_current.stat.lnk_source | default('') }}"

- name: Install the service
  ansible.builtin.include_tasks: "service-{{ inxt_service }}.yml"
  vars:
    inxt_action: install

- name: Switch to the release and restart
  when: >-
    inxt_previous != inxt_release or inxt_settings_file.changed or inxt_other_files.changed or inxt_unit.changed
    or inxt_setup.changed | default(false) or inxt_loaded.changed | default(false)
  block:
    - name: Select the release
      ansible.builtin.file:
        src: "{{ inxt_release }}"
        dest: "{{ inxt_home }}/current"
        state: link
    - name: Restart the edge
      ansible.builtin.include_tasks: "service-{{ inxt_service }}.yml"
      vars:
        inxt_action: restart
    - name: Wait until the edge serves
      ansible.builtin.include_tasks: ready.yml
  rescue:
    - name: Select the previous release again
      ansible.builtin.file:
        src: "{{ inxt_previous }}"
        dest: "{{ inxt_home }}/current"
        state: link
      when: inxt_previous not in ['', inxt_release]
    - name: Restart the previous release
      ansible.builtin.include_tasks: "service-{{ inxt_service }}.yml"
      vars:
        inxt_action: restart
      when: inxt_previous not in ['', inxt_release]
    - name: Stop the play
      ansible.builtin.fail:
        msg: >-
          The edge does not serve with {{ inxt_release | basename }}.
          {{ 'The previous release runs again.' if inxt_previous not in ['', inxt_release] else 'Read its log.' }}

- name: Find old releases
  ansible.builtin.find:
    paths: "{{ inxt_home }}/releases"
    file_type: directory
  register: inxt_installed

- name: Remove old releases
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ (inxt_installed.files | sort(attribute='mtime', reverse=true) | map(attribute='path') | reject('in', [inxt_release, inxt_previous]) | list)[inxt_releases_kept | int - 1:] }}"
