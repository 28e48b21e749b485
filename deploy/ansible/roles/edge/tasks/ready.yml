---
- name: Wait for the edge
  block:
    - name: Ask whether DNS names the edge
      ansible.builtin.uri:
        url: "{{ (inxt_setup.stdout | from_json).statusUrl if inxt_domain != '' else inxt_status_url }}"
        timeout: 5
      register: inxt_status
      until: inxt_status.status == 200 and inxt_status.json.address in inxt_status.json.serving
      retries: "{{ inxt_ready_timeout | int // 2 }}"
      delay: 2
  rescue:
    - name: Stop the play
      ansible.builtin.fail:
        msg: >-
          The edge does not serve with {{ inxt_archive | basename }}. Run `sudo inxt doctor` on the host, and read
          {{ '`journalctl -u inxt-edge`' if inxt_service == 'systemd' else inxt_data + '/edge.log' }}.
          To return to an earlier release, see "Go back" in deploy/ansible/README.md.
