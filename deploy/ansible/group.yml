# Forms one group, unless it exists, and compares it with the inventory. cluster.yml includes this for each engine.
- name: Look for cluster.toml
  become: "{{ is_replica }}"
  ansible.builtin.stat:
    path: "{{ cluster_dir }}/cluster.toml"
  register: cluster_file

- name: Refuse to replace a group
  when: is_new | bool
  ansible.builtin.assert:
    that: not cluster_file.stat.exists
    fail_msg: >-
      This host belongs to a group, but {{ operator }} has no cluster directory. Restore that directory from
      a backup, or name it with breakwater_operator_dir.
    quiet: true

- name: Look for each replica's directory
  when: is_replica | bool
  become: true
  ansible.builtin.stat:
    path: "{{ cluster_dir }}/replica-{{ id }}"
  register: replica_dir

- name: Refuse a host that is not a member
  when: is_replica | bool and not is_new | bool
  ansible.builtin.assert:
    that: replica_dir.stat.exists
    fail_msg: >-
      The group exists, but this host has no keys of replica {{ id }}. Check breakwater_id, or see 'Adding a replica'
      and docs/operate/trouble.md, 'A lost disk'.
    quiet: true

- name: Start the replicas
  when: is_replica | bool
  become: true
  block:
    - name: Copy the package's unit for the second group, with a directory and settings of its own
      when: suffix != ""
      block:
        - name: Read the package's unit
          ansible.builtin.slurp:
            src: /lib/systemd/system/breakwater-replica@.service
          register: packaged

        - name: Write the copy
          ansible.builtin.copy:
            content: >-
              {{ packaged.content | b64decode | replace('breakwater-replica@', unit + '@')
                 | replace('/var/lib/breakwater', cluster_dir)
                 | replace('StateDirectory=breakwater', 'StateDirectory=breakwater' + suffix)
                 | replace('/etc/default/breakwater-replica', '/etc/default/' + unit) }}
            dest: /etc/systemd/system/{{ unit }}@.service
            mode: "0644"

    # A running replica takes a changed setting at its next start.
    - name: Say where each replica listens
      ansible.builtin.lineinfile:
        path: /etc/default/{{ unit }}
        regexp: ^BREAKWATER_LISTEN=
        line: BREAKWATER_LISTEN={{ breakwater_listen | default('') }}
        state: "{{ 'present' if breakwater_listen is defined else 'absent' }}"
        create: true
        mode: "0644"

    - name: Say where the others reach each replica
      when: is_new | bool
      ansible.builtin.lineinfile:
        path: /etc/default/{{ unit }}
        regexp: ^BREAKWATER_HOST=
        line: BREAKWATER_HOST=[{{ address }}]:{{ replica_port }}
        create: true
        mode: "0644"

    # A new replica has written its request when this returns. An interrupted run may have given it another address.
    - name: Start each replica, now and at boot
      ansible.builtin.systemd:
        name: "{{ unit }}@{{ id }}"
        daemon_reload: true
        enabled: true
        state: "{{ 'restarted' if is_new | bool else 'started' }}"

- name: Form the group
  when: is_new | bool
  block:
    - name: Read each replica's request
      when: is_replica | bool
      become: true
      ansible.builtin.slurp:
        src: "{{ cluster_dir }}/replica-{{ id }}.request"
      register: request

    - name: Make the cluster directory
      when: not is_replica | bool
      block:
        - name: Make a directory for the public keys
          ansible.builtin.tempfile:
            state: directory
          register: requests

        - name: Collect the public keys
          ansible.builtin.copy:
            content: "{{ hostvars[item].request.content | b64decode }}"
            dest: "{{ requests.path }}/{{ item }}"
            mode: "0644"
          loop: "{{ members }}"

        - name: Make cluster.toml and the clients' keys
          ansible.builtin.command:
            argv: "{{ ['breakwater', 'init', '--dir', cluster_dir, '--engine', engine] + switches + ['--request'] + files }}"
          vars:
            switches: "{{ ['--fault-injection'] if breakwater_fault_injection | default(false) | bool else [] }}"
            files: "{{ members | map('regex_replace', '^', requests.path + '/') | list }}"
      always:
        - name: Remove that directory
          ansible.builtin.file:
            path: "{{ requests.path }}"
            state: absent

- name: Read cluster.toml
  when: not is_replica | bool
  ansible.builtin.slurp:
    src: "{{ cluster_dir }}/cluster.toml"
  register: roster

# A replica rewrites its copy at each change of the group, so an existing copy stays.
- name: Give each replica cluster.toml
  when: is_replica | bool
  become: true
  ansible.builtin.copy:
    content: "{{ hostvars[operator].roster.content | b64decode }}"
    dest: "{{ cluster_dir }}/cluster.toml"
    force: false
    owner: breakwater
    group: breakwater
    mode: "0640"

- name: Wait until all replicas vote
  when: not is_replica | bool
  ansible.builtin.command:
    argv: [breakwater, status, --dir, "{{ cluster_dir }}", --wait, --timeout, "120"]
  changed_when: false

- name: Ask for the group's configuration
  when: not is_replica | bool
  ansible.builtin.command:
    argv: [breakwater, group, show, --dir, "{{ cluster_dir }}", --json]
  register: shown
  changed_when: false

- name: Compare the group with the inventory
  when: is_replica | bool
  vars:
    present: "{{ (hostvars[operator].shown.stdout | from_json).configurations | last }}"
    member: "{{ present.members | selectattr('id', 'eq', id | int) | first | default({'host': '', 'port': 0}) }}"
  ansible.builtin.assert:
    that: >-
      [present.engine, present.n, member.host, member.port] ==
      [engine, members | length, address, replica_port | int]
    fail_msg: >-
      The group has another engine, size or address than the inventory, and this playbook never changes a group.
      Use 'breakwater group change' on {{ operator }}, or correct the inventory.
    quiet: true
