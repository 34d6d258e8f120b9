# Node configuration of the image without arguments: one broker, without encryption or authentication, for clients on the container's host.
node_id: 1
data_dir: /var/lib/kronika
listeners: PLAINTEXT://0.0.0.0:9092
advertised_listeners: PLAINTEXT://127.0.0.1:9092
admin_listener: 0.0.0.0:9644
# If KRONIKA_LISTENERS demands a login, so do the admin port and the console.
allow_insecure: listeners
# Through a published port, the host's browser appears to connect from another machine.
console: open
# A trial stays small, however many cores its host has.
shards: 0
