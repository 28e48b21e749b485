---
# The release cannot run without these packages. The module apt would first install its own Python library.
- name: Install the packages
  ansible.builtin.shell: |
    command -v apt-get >/dev/null || exit 0
    dpkg -s {{ inxt_packages | map('quote') | join(' ') }} >/dev/null 2>&1 && exit
    apt-get update -q && apt-get install -qy --no-install-recommends {{ inxt_packages | map('quote') | join(' ') }}
  environment:
    DEBIAN_FRONTEND: noninteractive
  register: inxt_apt
  changed_when: inxt_apt.stdout != ''
  when: inxt_packages | length > 0

# The release precedes the settings: the earlier one may refuse a new setting, and must be able to start again.
- name: Install the release
  ansible.builtin.import_tasks: release.yml

- name: Create the user and the folders of the service
  ansible.builtin.include_tasks: user.yml
  when: not inxt_command_installs_service or inxt_files | length > 0

- name: Write the settings
  ansible.builtin.copy:
    content: "{{ inxt_settings | to_nice_json(sort_keys=true) }}\n"
    dest: "{{ inxt_config }}/edge.json"
    owner: root
    group: "{{ inxt_user }}"
    mode: "0640"
  # The URL of a chain endpoint may contain a key.
  diff: false
  register: inxt_settings_file
  when: inxt_domain == ''

- name: Copy further files of the configuration
  ansible.builtin.copy:
    src: "{{ item.value }}"
    dest: "{{ inxt_config }}/{{ item.key }}"
    owner: "{{ inxt_user }}"
    group: "{{ inxt_user }}"
    mode: "0400"
  diff: false
  loop: "{{ inxt_files | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  register: inxt_other_files

- name: Set up the private network
  ansible.builtin.include_tasks: private.yml
  when: inxt_domain != ''

- name: Select the release where `inxt edge upgrade` cannot run
  ansible.builtin.import_tasks: select-release.yml

- name: Run the service
  when: not inxt_command_installs_service or (inxt_other_files is changed and inxt_setup is not changed)
  vars:
    inxt_is_outdated: >-
      {{ inxt_selected.changed or inxt_settings_file.changed or inxt_other_files.changed
      or inxt_setup.changed | default(false) }}
  block:
    - name: Install and start the service
      ansible.builtin.include_tasks: "service-{{ inxt_service }}.yml"
    - name: Wait until the edge serves
      ansible.builtin.include_tasks: ready.yml
      when: not ansible_check_mode
    - name: Record that the release has served # noqa: deprecated-command-syntax no-handler
      ansible.builtin.command:
        argv: [ln, -sfn, ., "{{ inxt_unpacked }}/installed"]
      changed_when: true
      when: inxt_selected is changed
  rescue:
    - name: Go back, and stop the play
      ansible.builtin.include_tasks: go-back.yml

- name: Remove old archives # noqa: risky-shell-pipe
  ansible.builtin.shell: |
    set -e
    ls -dt archive-???????????? 2>/dev/null | tail -n +{{ inxt_releases_kept | int + 1 }} |
    while read -r folder; do
      for used in current previous {{ inxt_unpacked | quote }}; do
        if test "$folder" -ef "$used"; then continue 2; fi
      done
      rm -rf .removed; mv "$folder" .removed; rm -rf .removed
      echo "$folder"
    done
  args:
    chdir: "{{ inxt_home }}"
  register: inxt_removed
  changed_when: inxt_removed.stdout != ''
  when: not ansible_check_mode
