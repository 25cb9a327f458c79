# Installs Breakwater on an inventory, forms a group, and measures it. inventory.yml explains the variables.
#   ansible-playbook -i inventory.yml deploy/ansible/cluster.yml
# Each replica makes its keys and its blank store on its own host, and only public keys leave it. A second run changes
# nothing: it never gives a member another store, because the member may have voted.
- name: Install Breakwater, form a group, and measure it
  hosts: replicas:operator
  gather_facts: false
  any_errors_fatal: true
  vars:
    ansible_pipelining: true
    operator: "{{ groups.operator | first }}"
    is_replica: "{{ 'replicas' in group_names }}"
    id: "{{ breakwater_id if breakwater_id is defined else groups.replicas.index(inventory_hostname) }}"
    address: "{{ breakwater_address | default(ansible_host) | default(inventory_hostname) }}"
    replica_port: "{{ breakwater_port | default(7400) }}"
    engine: "{{ breakwater_engine | default('pbft') }}"
    cluster_dir: "{{ '/var/lib/breakwater' if is_replica else breakwater_operator_dir | default('~/cluster') }}"
    result_file: "{{ breakwater_result | default('bench.json') | expanduser | realpath }}"
    is_new: "{{ not hostvars[operator].cluster_file.stat.exists }}"

  tasks:
    - name: Check the inventory
      ansible.builtin.assert:
        that:
          - groups.replicas | default([]) | length > 0
          - groups.operator | default([]) | length == 1
          - operator not in groups.replicas
          - breakwater_package is defined and (breakwater_package | expanduser | realpath) is file
        fail_msg: >-
          The inventory needs the group 'replicas', the group 'operator' with one other host, and breakwater_package,
          the file that scripts/dev/package makes. See deploy/ansible/inventory.yml.
        quiet: true

    - name: Install the package
      become: true
      block:
        - name: Copy the package
          ansible.builtin.copy:
            src: "{{ breakwater_package | expanduser | realpath }}"
            dest: /var/cache/breakwater.deb
            mode: "0644"

        # Compares the programs, because two builds may have the same version. A running replica keeps its old program.
        - name: Install the package, unless its program is there
          ansible.builtin.shell: |
            set -e
            dpkg-deb --fsys-tarfile /var/cache/breakwater.deb | tar -xO ./usr/bin/breakwater |
              cmp -s - /usr/bin/breakwater && exit
            apt-get update
            apt-get install --yes --reinstall --no-install-recommends /var/cache/breakwater.deb
          environment:
            DEBIAN_FRONTEND: noninteractive
          register: installation
          changed_when: installation.stdout != ""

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
          and 'A lost disk' in docs/operations.md.
        quiet: true

    - name: Start the replicas
      when: is_replica | bool
      become: true
      block:
        # A running replica takes a changed setting at its next start.
        - name: Say where each replica listens
          ansible.builtin.lineinfile:
            path: /etc/default/breakwater-replica
            regexp: ^BREAKWATER_LISTEN=
            line: BREAKWATER_LISTEN={{ breakwater_listen | default('') }}
            state: "{{ 'present' if breakwater_listen is defined else 'absent' }}"
            create: true
            mode: "0644"

        - name: Say where the others reach each replica
          when: is_new | bool
          ansible.builtin.lineinfile:
            path: /etc/default/breakwater-replica
            regexp: ^BREAKWATER_HOST=
            line: BREAKWATER_HOST=[{{ address }}]:{{ replica_port }}
            create: true
            mode: "0644"

        # A new replica has written its request when this returns. An interrupted run may have given it another address.
        - name: Start each replica, now and at boot
          ansible.builtin.systemd:
            name: breakwater-replica@{{ id }}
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
              loop: "{{ groups.replicas }}"

            - name: Make cluster.toml and the clients' keys
              ansible.builtin.command:
                argv: "{{ ['breakwater', 'init', '--dir', cluster_dir, '--engine', engine, '--request'] + files }}"
              vars:
                files: "{{ groups.replicas | map('regex_replace', '^', requests.path + '/') | list }}"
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
          [engine, groups.replicas | length, address, replica_port | int]
        fail_msg: >-
          The group has another engine, size or address than the inventory, and this playbook never changes a group.
          Use 'breakwater group change' on {{ operator }}, or correct the inventory.
        quiet: true

    - name: Measure the group
      when: not is_replica | bool and result_file is not exists
      block:
        - name: Run the benchmark
          ansible.builtin.command:
            argv: "{{ ['breakwater', 'bench', '--dir', cluster_dir, '--json'] + breakwater_bench_options | default([]) }}"
          register: bench

        - name: Save the result on this machine
          delegate_to: localhost
          become: false
          ansible.builtin.copy:
            content: "{{ bench.stdout | string }}\n"
            dest: "{{ result_file }}"
            mode: "0644"

    - name: Say where the result is
      when: not is_replica | bool
      ansible.builtin.debug:
        msg: "The result is in {{ result_file }}. To measure again, move that file away, or set breakwater_result."
