---
# Brings all edges to the wanted release and settings, one after the other. It stops at the first host that fails.
- name: Edges
  hosts: edges
  become: true
  gather_facts: false
  serial: "{{ inxt_serial | default(1) }}"
  max_fail_percentage: 0
  roles:
    - role: "{{ playbook_dir }}/../roles/edge" # noqa: role-name[path]
