# Node configuration of the service. `kronika config example` prints every key; /usr/share/doc/kronika/docs/start/install.md has the steps.
node_id: 1
data_dir: /var/lib/kronika

# The broker listens on this machine only. A cluster of several hosts needs these lines, with the host's own name.
# /usr/share/doc/kronika/docs/secure/security.md explains the certificates; docs/start/install.md sets up a cluster without TLS.
# listeners: SASL_SSL://0.0.0.0:9094
# advertised_listeners: SASL_SSL://host1:9094
# peer_listener: 0.0.0.0:9192
# tls_certificate: /etc/kronika/tls/server.pem
# tls_key: /etc/kronika/tls/server.key
# peer_tls_certificate: /etc/kronika/tls/peer.pem
# peer_tls_key: /etc/kronika/tls/peer.key
# peer_tls_authority: /etc/kronika/tls/peer-ca.pem
# peer_tls: require

# The log goes to systemd's journal. This file is rotated by /etc/logrotate.d/kronika:
# log_file: /var/log/kronika/kronika.log
