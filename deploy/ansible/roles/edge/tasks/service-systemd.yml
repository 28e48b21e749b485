---
- name: Install the unit
  when: inxt_action == 'install'
  block:
    - name: Find out whether AppArmor restricts user namespaces
      ansible.builtin.command: grep -qsx 1 /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      register: inxt_restriction
      changed_when: false
      failed_when: false
      check_mode: false
    - name: Write the AppArmor profile
      ansible.builtin.copy:
        src: "{{ role_path }}/../../../apparmor/inxt-edge"
        dest: /etc/apparmor.d/inxt-edge
        owner: root
        group: root
        mode: "0644"
      register: inxt_profile
      when: inxt_restriction.rc == 0
    - name: Load the AppArmor profile
      ansible.builtin.shell: |
        {{ 'false' if inxt_profile.changed else 'grep -q "^inxt-edge " /sys/kernel/security/apparmor/profiles' }} && exit
        apparmor_parser --replace /etc/apparmor.d/inxt-edge && echo loaded
      register: inxt_loaded
      changed_when: inxt_loaded.stdout != ''
      when: inxt_restriction.rc == 0
    - name: Write the unit
      ansible.builtin.copy:
        src: "{{ role_path }}/../../../systemd/inxt-edge.service"
        dest: /etc/systemd/system/inxt-edge.service
        owner: root
        group: root
        mode: "0644"
      register: inxt_unit
    - name: Enable the unit
      ansible.builtin.systemd:
        name: inxt-edge
        enabled: true
        daemon_reload: "{{ inxt_unit.changed }}"

- name: Restart the unit
  ansible.builtin.systemd:
    name: inxt-edge
    state: restarted
  when: inxt_action == 'restart'

- name: Remove the unit
  when: inxt_action == 'remove'
  block:
    - name: Stop the unit
      ansible.builtin.systemd:
        name: inxt-edge
        state: stopped
        enabled: false
      failed_when: false
    - name: Unload and delete the AppArmor profile
      ansible.builtin.shell:
        cmd: apparmor_parser --remove /etc/apparmor.d/inxt-edge; rm /etc/apparmor.d/inxt-edge
        removes: /etc/apparmor.d/inxt-edge
    - name: Delete the unit
      ansible.builtin.file:
        path: /etc/systemd/system/inxt-edge.service
        state: absent
