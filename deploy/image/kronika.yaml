# Node configuration for `start --config /etc/kronika/kronika.yaml`. The other keys come from the environment, such as KRONIKA_NODE_ID.
data_dir: /var/lib/kronika
