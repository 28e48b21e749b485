---
# Hosts without systemd, for example containers: a start script on Debian's start-stop-daemon.
- name: Write the start script
  ansible.builtin.template:
    src: inxt-edge.sh
    dest: "{{ inxt_home }}/inxt-edge"
    owner: root
    group: root
    mode: "0755"
  register: inxt_script

# The exit code 1 means that the edge runs already.
- name: Start the edge
  ansible.builtin.command:
    argv: ["{{ inxt_home }}/inxt-edge", "{{ 'restart' if inxt_is_outdated or inxt_script.changed else 'start' }}"]
  register: inxt_start
  changed_when: inxt_start.rc == 0
  failed_when: inxt_start.rc > 1
  when: not ansible_check_mode
