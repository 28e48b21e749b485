---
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

- name: Create the configuration folder
  ansible.builtin.file:
    path: "{{ inxt_config }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Create the data folder
  ansible.builtin.file:
    path: "{{ inxt_data }}"
    state: directory
    owner: "{{ inxt_user }}"
    group: "{{ inxt_user }}"
    # systemd sets the mode of its StateDirectory at each start.
    mode: "{{ omit if inxt_service == 'systemd' and inxt_data == '/var/lib/inxt' else '0700' }}"
