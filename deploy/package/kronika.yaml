# The node file of the service. `kronika config example` prints every key; /usr/share/doc/kronika/docs/install.md has the steps.
node_id: 1
data_dir: /var/lib/kronika

# The broker listens on this machine only. A cluster of several hosts needs these lines, with the host's own name:
# listeners: PLAINTEXT://0.0.0.0:9092
# advertised_listeners: PLAINTEXT://host1:9092
# peer_listener: 0.0.0.0:9192
# allow_insecure: true

# The log goes to systemd's journal. This file is rotated by /etc/logrotate.d/kronika:
# log_file: /var/log/kronika/kronika.log
