---
- name: Wait for the edge
  vars:
    status_url: "{{ (inxt_setup.stdout | from_json).statusUrl if inxt_domain != '' else inxt_status_url }}"
    admin_address: "{{ inxt_settings['admin.address'] | default('127.0.0.1', true) }}"
  block:
    - name: Ask whether DNS names the edge
      ansible.builtin.uri:
        url: "{{ status_url }}"
        timeout: 5
      register: inxt_status
      until: inxt_status.status == 200 and inxt_status.json.address in inxt_status.json.serving
      retries: "{{ inxt_ready_timeout | int // 2 }}"
      delay: 2
    # After an upgrade, the edge answers while it runs its smoke test, and exits if that fails. systemd waits for the
    # result. The status -1 means that nothing listens.
    - name: Wait for the smoke test of the edge
      ansible.builtin.uri:
        url: >-
          http://{{ '[' + admin_address + ']' if ':' in admin_address else admin_address }}:{{
          inxt_settings['admin.port'] | default(9480) }}/readyz
        status_code: [200, -1]
        use_proxy: false
      register: inxt_readiness
      until: inxt_readiness.status != 503
      retries: "{{ inxt_ready_timeout | int // 2 }}"
      delay: 2
      when: inxt_service == 'plain'
    - name: Require that the edge still runs
      ansible.builtin.uri:
        url: "{{ status_url }}"
      when: inxt_service == 'plain' and inxt_readiness.status != 200
