# A node configuration file with all keys. Commented-out settings show the defaults.
# KRONIKA_<KEY> environment variables and --set KEY=VALUE override this file.

# ID of this broker. Must be unique in the cluster. (integer; 0 to 2147483647)
node_id: 1

# Rack of this broker, optionally as zone/host. Replicas are spread across racks. Empty: no rack.
# (text; any text)
# rack:

# Directory for the journal (the write-ahead log), log segments and metadata. Initialize it with
# `kronika format`. (text; a directory)
data_dir: /var/lib/kronika

# Further directories for log segments, one on each further disk. (list; directories)
# data_dirs:

# Directory for the journal on a device of its own, which must be as durable as that of data_dir.
# Empty: the journal is in data_dir. (text; a directory)
# journal_dir:

# Addresses on which the broker listens for Kafka clients. (list; NAME://HOST:PORT)
# listeners: PLAINTEXT://127.0.0.1:9092

# Addresses that clients use to connect, by listener name. Empty: the same as listeners. Wildcard
# addresses such as 0.0.0.0 are rejected. (list; NAME://HOST:PORT)
# advertised_listeners:

# Address on which the broker listens for other brokers. Use 0.0.0.0:9192 if they run on other
# hosts. (address; HOST:PORT)
# peer_listener: 127.0.0.1:9192

# Transport for inter-broker connections. grpc works through HTTP/2 proxies, but has more overhead.
# To switch a running cluster, set accept_grpc first, with a rolling restart for each step. (choice;
# sockets, accept_grpc, grpc)
# peer_transport: sockets

# Address of the admin HTTP server: /livez, /readyz, /metrics, /v1/status and /console/. (address;
# HOST:PORT)
# admin_listener: 127.0.0.1:9644

# Who can access the web console, which displays records: this machine only (local), anyone who can
# reach admin_listener (open), or nobody (off). (choice; local, open, off)
# console: local

# Additional host names under which browsers may open the console, such as that of a proxy. (list;
# HOST)
# console_hosts:

# Who can make changes in the console: users who have logged in (authenticated), or on a broker
# without security also anyone else, as through the Kafka port (anonymous). (choice; authenticated,
# anonymous)
# console_changes: authenticated

# Address of the schema registry, usually with port 8081. Empty: this broker runs none. (address;
# HOST:PORT)
# schema_registry_listener:

# Another schema registry, with which the console decodes records. Empty: the built-in one. (text;
# an http:// or https:// URL)
# console_schema_registry_url:

# Credentials for console_schema_registry_url. Empty: none. (text; a file with USER:PASSWORD)
# console_schema_registry_login_file:

# CA certificates for console_schema_registry_url. Empty: the system's. (text; a PEM file)
# console_schema_registry_ca_file:

# Addresses of other brokers, tried in addition to those in the founding text and the cluster
# metadata. This broker's own entry is the address that it advertises to the others. (list;
# ID@HOST:PORT)
# cluster_peers:

# With fsync, a record is acknowledged once a quorum of its replicas has synced it to disk. (choice;
# fsync)
# durability: fsync

# Number of files in the journal (the write-ahead log), whose total size is fixed. (integer; 4 to
# 1024)
# journal_files: 8

# Size of one journal file. A record batch is limited to 5/8 of this size, and to about a twelfth of
# the whole journal. (size; 16MiB to 1GiB)
# journal_file_bytes: 64MiB

# I/O method for journal writes: io_uring, or a thread that calls pwritev and fdatasync. auto uses
# io_uring if it is available. (choice; auto, uring, thread)
# journal_io: auto

# Disk reads of consumers, uploads, compaction, scrubbing and snapshots are throttled while journal
# syncs take longer than both this and twice their usual time. 0 disables throttling. (integer; 0 to
# 60000)
# slow_sync_ms: 10

# Total memory for requests, fetches, caches and replication. auto is three quarters of the
# container's memory limit, or of the machine's memory. (size; auto, or 256MiB to 1024GiB)
# memory_budget_bytes: auto

# Size of the cache for the newest records of all partitions. auto is 256MiB, or less if the memory
# budget is small. (size; auto, or 16MiB to 1024GiB)
# tail_cache_bytes: auto

# Minimum free space in each data directory. Below it, partitions led by this broker reject produce
# requests with KAFKA_STORAGE_ERROR; reads continue. (size; 0 to 1024GiB)
# disk_reserve_bytes: 1GiB

# Number of threads that serve clients and other brokers. One runs the broker's logic; the others
# read, encrypt and send large messages, and as many again validate produced batches. auto is half
# of the available cores, at most 8. (integer; auto, or 1 to 64)
# workers: auto

# Number of threads that own partitions, each with a journal of its own. As many network threads
# serve Produce and Fetch. With 0, one thread does both. A changed number takes effect at the next
# start. With auto, a new data directory chooses by cores, memory and free disk space, and an
# existing one keeps its number. (integer; auto, 0, or a power of two from 2 to 64)
# shards: auto

# Number of cores that are reserved for this broker, such as a pod's CPU request. A new data
# directory chooses its shards by no more than these. With 0, all usable cores count. (integer; 0 to
# 4096)
# reserved_cores: 0

# Ports that may accept connections from other machines without encryption or authentication. The
# word listeners allows all ports but peer; admin and registry then admit without a login only those
# whom a Kafka listener does. (list; true, false, or names of listeners, peer, admin, registry,
# listeners)
# allow_insecure: false

# Security protocol of each listener: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener named
# after a protocol needs no entry; any other defaults to PLAINTEXT. (list; NAME:PROTOCOL)
# listener_protocols:

# Server certificate presented to clients, followed by its intermediate certificates. All
# certificate and key files are reloaded when they change. (text; a PEM file)
# tls_certificate:

# Unencrypted private key for tls_certificate. (text; a PEM file)
# tls_key:

# CA certificates used to verify client certificates (mTLS). (text; a PEM file)
# tls_client_authority:

# Whether clients must present a certificate (mTLS). A value without a listener name applies to all
# SSL listeners, but not to SASL_SSL listeners. (list; none, requested, required, also as
# NAME:VALUE)
# tls_client_auth: none

# Rules that map a certificate's subject to a user name, as in Kafka's ssl.principal.mapping.rules.
# (list; DEFAULT, RULE:PATTERN/REPLACEMENT/[L|U])
# tls_principal_rules: DEFAULT

# Mutual TLS (mTLS) between brokers. To enable it in a running cluster, set accept, dial and require
# in turn, with a rolling restart for each. Only require rejects unauthenticated connections.
# (choice; off, accept, dial, require)
# peer_tls: off

# Certificate presented to other brokers. It identifies the cluster and this broker. (text; a PEM
# file)
# peer_tls_certificate:

# Unencrypted private key for peer_tls_certificate. (text; a PEM file)
# peer_tls_key:

# CA certificates used to verify other brokers. These CAs must issue broker certificates only.
# (text; a PEM file)
# peer_tls_authority:

# Whether admin_listener and schema_registry_listener serve only HTTPS, using tls_certificate.
# Otherwise they serve HTTP, and also HTTPS if a listener uses TLS. (boolean; true, false)
# admin_tls: false

# When admin_listener and schema_registry_listener require authentication: while ACLs are enforced
# and from callers whom the Kafka listeners require it of (auto), or always (required). With
# passwords, they always do, and accept passwords even if no listener does. (choice; auto, required,
# passwords)
# admin_login: auto

# Enabled SASL mechanisms. PLAIN and OAUTHBEARER are offered over TLS only. Empty: both SCRAM
# mechanisms and PLAIN, plus OAUTHBEARER if oauth_keys is set, and GSSAPI if kerberos_keytab is.
# (list; SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER, GSSAPI)
# sasl_mechanisms:

# Whether SASL_PLAINTEXT listeners offer PLAIN too, which sends passwords unencrypted. (boolean;
# true, false)
# sasl_plain_without_tls: false

# Public keys used to verify OAuth tokens. (text; a JWKS file or an https:// URL)
# oauth_keys:

# CA certificates for the URL in oauth_keys. Empty: the system's. (text; a PEM file)
# oauth_keys_ca_file:

# Interval between fetches of the URL in oauth_keys. (integer; 1 to 86400)
# oauth_keys_refresh_seconds: 3600

# Required value of an OAuth token's iss claim. (text; any text)
# oauth_issuer:

# Audience that an OAuth token's aud claim must contain. (text; any text)
# oauth_audience:

# Several accepted audiences. If set, it replaces oauth_audience. (list; texts without commas)
# oauth_audiences:

# Accepted signature algorithms for OAuth tokens, such as RS256. (list; RS, PS or ES with 256, 384
# or 512)
# oauth_algorithms:

# OAuth token claim that contains the user name. (text; any text)
# oauth_principal_claim: sub

# OAuth token claim that lists the user's groups, which ACLs can name as Group:NAME. Empty: none.
# (text; a claim, or a path such as realm_access.roles)
# oauth_groups_claim:

# Separator of the groups if that claim is a string; none: it is one group. Empty: a string that may
# hold several groups refuses the token. (text; punctuation such as a comma, space or none)
# oauth_groups_delimiter:

# Keys used to verify Kerberos tickets. The file is read for each login. (text; a keytab file)
# kerberos_keytab:

# Service principal of this broker. Empty: any principal in kerberos_keytab. (text;
# SERVICE/HOST@REALM)
# kerberos_principal:

# Realm whose principals the rule DEFAULT maps. Empty: default_realm in krb5.conf. (text; a realm)
# kerberos_default_realm:

# Rules that map a Kerberos principal to a user name. (list; Kafka's
# sasl.kerberos.principal.to.local.rules)
# kerberos_principal_rules: DEFAULT

# Secret from which the passwords of delegation tokens are derived; the same on all brokers. Empty:
# delegation tokens are disabled. (text; a file with at least 32 characters)
# delegation_token_secret_file:

# Principals that are authorized for all operations on this broker, regardless of ACLs. (list;
# User:NAME)
# super_users:

# Time allowed for the TLS handshake and authentication before a connection is closed. (integer; 1
# to 3600)
# login_timeout_seconds: 30

# Maximum number of connections from one IP address that have not yet completed the TLS handshake
# and authentication. (integer; 1 to 10000)
# logins_per_address: 1000

# Maximum number of new connections per second from one IP address to listeners with TLS or SASL.
# (integer; 1 to 1000000)
# login_rate_per_address: 1000

# Bucket and prefix for tiered storage. Must be the same on all brokers. Empty: no tiered storage.
# (text; s3://BUCKET/PREFIX)
# storage_url:

# S3 endpoint of the object store. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or the region's
# Amazon S3 endpoint. (text; http(s)://HOST:PORT)
# storage_endpoint:

# The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1. (text; a region)
# storage_region:

# Whether to use path-style instead of virtual-hosted-style URLs. auto uses path style if an
# endpoint is set or the bucket name contains a dot. (choice; auto, true, false)
# storage_path_style: auto

# CA certificates used to verify the object store. Empty: AWS_CA_BUNDLE, or the system's trust
# store. (text; a PEM file)
# storage_ca_file:

# Server-side encryption requested for uploads. Empty: the bucket's default. (text; AES256, aws:kms
# or aws:kms:dsse)
# storage_encryption:

# KMS key for storage_encryption. Empty: the object store's default key. (text; a key's id, alias or
# ARN)
# storage_encryption_kms_key:

# Credentials for the bucket, as an AWS credentials file or an env file. Changes need no restart. If
# no source of credentials is configured, the AWS_* environment variables are used. (text; a file)
# storage_credentials_file:

# File with a web identity token, which is exchanged for temporary credentials of storage_role_arn.
# (text; a file)
# storage_web_identity_file:

# IAM role to assume with the web identity token. Empty: AWS_ROLE_ARN. (text; an ARN)
# storage_role_arn:

# STS endpoint at which the web identity token is exchanged. Empty: AWS_ENDPOINT_URL_STS,
# AWS_ENDPOINT_URL, or AWS STS. (text; http(s)://HOST:PORT)
# storage_sts_endpoint:

# Instance metadata service that provides credentials for this instance's IAM role; on EC2,
# http://169.254.169.254. Empty: not used. (text; http(s)://HOST:PORT)
# storage_instance_metadata:

# Timeout for one upload or other request to the object store, including retries. (integer; 1 to
# 3600)
# storage_timeout_seconds: 60

# Size of the cache for records read from the bucket. auto is 256MiB, or less if the memory budget
# is small. (size; auto, or 32MiB to 1024GiB)
# storage_cache_bytes: auto

# Directory of source profiles for mirrors: one client properties file NAME.properties each. (text;
# a directory)
# mirror_profiles_dir:

# File to which the broker appends log messages. SIGHUP reopens it, for log rotation. Empty:
# standard error. (text; a file)
# log_file:

# Minimum severity of the messages that are logged. (choice; trace, debug, info, warn, error, off)
# log_level: info

# Format of log messages: plain text, or one JSON object per line. (choice; text, json)
# log_format: text

# Default configs for topics that do not override them. (map; Kafka's topic config names)
# topic_defaults:
#   # Retention policy: delete discards old segments according to retention.ms and retention.bytes,
#   # and compact keeps the latest record for each key. The two can be combined.
#   cleanup.policy: delete
#   # Compression level if compression.type is gzip: 1 is fastest, 9 compresses best, and -1 is
#   # gzip's default.
#   compression.gzip.level: -1
#   # Compression level if compression.type is lz4. 9 selects the fast mode; any other level selects
#   # the high-compression mode, in which higher levels compress better.
#   compression.lz4.level: 9
#   # Compression codec of the topic. With producer, batches keep the producer's codec. With any
#   # other value, the leader recompresses batches that use a different codec, which costs CPU time.
#   compression.type: producer
#   # Compression level if compression.type is zstd. Higher levels compress better.
#   compression.zstd.level: 3
#   # How long a compacted topic retains a tombstone after compaction first processes it.
#   delete.retention.ms: 86400000
#   # Bytes of records between two entries of a segment's offset index.
#   index.interval.bytes: 4096
#   # Maximum time that records of a tiered topic wait to be uploaded. Each upload of a partition is
#   # one request to the object store.
#   kronika.remote.upload.interval.ms: 300000
#   # Bytes that each replica of a tiered partition retains on local disk; -2 uses retention.bytes.
#   # Only uploaded segments are deleted.
#   local.retention.bytes: -2
#   # How long a tiered topic retains records on local disk; -2 uses retention.ms. Only uploaded
#   # segments are deleted.
#   local.retention.ms: -2
#   # Maximum age of a segment before it is rolled and compacted, regardless of the dirty ratio.
#   max.compaction.lag.ms: 9223372036854775807
#   # Maximum size of one record of a producer's compressed batch, after decompression. It does not
#   # apply to records that are stored, mirrored or restored.
#   max.decompressed.message.bytes: 67108864
#   # Maximum size of a record batch, as compressed by the producer. The smallest journal
#   # (write-ahead log) among the replicas also limits it, to 41,938,944 bytes with the default
#   # journal size.
#   max.message.bytes: 1048588
#   # Records whose timestamp is further ahead of the leader's clock than this are rejected. Ignored
#   # with LogAppendTime.
#   message.timestamp.after.max.ms: 3600000
#   # Records whose timestamp is further behind the leader's clock than this are rejected. Ignored
#   # with LogAppendTime.
#   message.timestamp.before.max.ms: 9223372036854775807
#   # Whether a record's timestamp is set by the producer (CreateTime) or by the leader
#   # (LogAppendTime).
#   message.timestamp.type: CreateTime
#   # Fraction of uncompacted bytes above which compaction starts.
#   min.cleanable.dirty.ratio: 0.5
#   # Minimum time that a record remains uncompacted after it is appended.
#   min.compaction.lag.ms: 0
#   # Minimum number of replicas that must have a record before a write with acks=all is
#   # acknowledged. A quorum is always required.
#   min.insync.replicas: 1
#   # Whether a tiered topic stops uploading. Records already in the bucket remain readable.
#   remote.log.copy.disable: false
#   # Must be set on the topic itself to disable remote.storage.enable. Records that exist only in
#   # the bucket are then deleted.
#   remote.log.delete.on.disable: false
#   # Enables tiered storage: records are uploaded to the cluster's bucket. A compacted topic also
#   # keeps all its records on the brokers.
#   remote.storage.enable: false
#   # Bytes that a partition retains; a negative value means no limit. The oldest segment is deleted
#   # if at least this much remains. Topics created before metadata version 2 ignore the broker
#   # default.
#   retention.bytes: -1
#   # How long records are retained; -1 means no limit. A segment is deleted when its newest record
#   # is older than this. Topics created before metadata version 2 ignore the broker default.
#   retention.ms: 604800000
#   # Size at which the log rolls to a new segment.
#   segment.bytes: 1073741824
#   # Age at which the log rolls to a new segment.
#   segment.ms: 604800000

# Broker configs, under the names that Kafka uses. (map; Kafka's broker config names)
# broker_defaults:
#   # Whether unknown topics are created automatically when a Metadata request allows it.
#   auto.create.topics.enable: true
#   # Whether leadership returns automatically to each partition's preferred (first) replica.
#   auto.leader.rebalance.enable: true
#   # Disk usage, in percent, above which the balancer moves replicas off a broker. Not in Kafka.
#   # Can be changed while the cluster runs.
#   balance.disk.percent: 80
#   # How long a broker must be offline before the balancer reassigns its replicas and its place in
#   # the metadata quorum. Not in Kafka. Can be changed while the cluster runs.
#   balance.repair.after.ms: 900000
#   # Whether the replication throttles also limit copies that replace a lost replica. Not in Kafka.
#   # Can be changed while the cluster runs.
#   balance.repair.throttled: true
#   # How long the balancer performs only repairs after a broker joins, leaves or restarts. Not in
#   # Kafka. Can be changed while the cluster runs.
#   balance.settle.ms: 300000
#   # Delay before the broker responds to a failed authentication.
#   connection.failed.authentication.delay.ms: 100
#   # Idle client connections are closed after this time.
#   connections.max.idle.ms: 600000
#   # Time within which a client must re-authenticate on its connection. 0 disables
#   # re-authentication.
#   connections.max.reauth.ms: 0
#   # Default replication factor of new topics. 0 means three, or the number of registered brokers
#   # if there are fewer.
#   default.replication.factor: 0
#   # Time for which a delegation token is valid after its creation or renewal.
#   delegation.token.expiry.time.ms: 86400000
#   # Time after its creation beyond which a delegation token cannot be renewed.
#   delegation.token.max.lifetime.ms: 604800000
#   # Whether topics can be deleted. A deletion is rejected if this is false on the controller or on
#   # the broker that receives the request.
#   delete.topic.enable: true
#   # How long `kronika topic undelete` can restore a deleted topic, disk space permitting. 0
#   # removes it immediately. The controller's value at the time of deletion applies. Not in Kafka.
#   # Can be changed while the cluster runs.
#   delete.topic.grace.ms: 3600000
#   # Whether a share group's dead-letter topic is created automatically on first use.
#   errors.deadletterqueue.auto.create.topics.enable: false
#   # Required prefix of dead-letter topic names.
#   errors.deadletterqueue.topic.name.prefix: dlq.
#   # When several principals produce, one whose requests are queued for longer than this is allowed
#   # fewer requests in flight. 0 disables the limit.
#   fair.produce.delay.ms: 3
#   # Maximum size of a fetch response. The first batch is returned even if it is larger.
#   fetch.max.bytes: 57671680
#   # Maximum bytes per second that each other broker sends to replicas being added on this broker.
#   # If set in the node configuration file, it limits what this broker sends to each other broker
#   # instead. Can be changed while the cluster runs.
#   follower.replication.throttled.rate: 9223372036854775807
#   # Server-side assignors that consumers can select with group.remote.assignor. The first is the
#   # default.
#   group.consumer.assignors: uniform,range
#   # Heartbeat interval for group members with group.protocol=consumer.
#   group.consumer.heartbeat.interval.ms: 5000
#   # Maximum number of members in a group with group.protocol=consumer.
#   group.consumer.max.size: 2147483647
#   # Whether a non-empty group may convert from the classic protocol to the consumer protocol
#   # (upgrade), and back (downgrade).
#   group.consumer.migration.policy: bidirectional
#   # A member with group.protocol=consumer is removed after this time without a heartbeat.
#   group.consumer.session.timeout.ms: 45000
#   # How long the first rebalance of an empty group waits for more members to join.
#   group.initial.rebalance.delay.ms: 3000
#   # Maximum session timeout that a group member may request.
#   group.max.session.timeout.ms: 1800000
#   # Maximum number of members in a classic group.
#   group.max.size: 2147483647
#   # Minimum session timeout that a group member may request.
#   group.min.session.timeout.ms: 6000
#   # Maximum number of delivery attempts for a record in a share group.
#   group.share.delivery.count.limit: 5
#   # Heartbeat interval for share group members.
#   group.share.heartbeat.interval.ms: 5000
#   # Maximum number of concurrent share sessions on this broker.
#   group.share.max.share.sessions: 2000
#   # Maximum number of members in a share group.
#   group.share.max.size: 200
#   # Maximum number of records per partition that a share group can have acquired at once.
#   group.share.partition.max.record.locks: 2000
#   # Duration of a record's acquisition lock. The record is released unless the consumer
#   # acknowledges it or renews the lock in time.
#   group.share.record.lock.duration.ms: 30000
#   # A share group member is removed after this time without a heartbeat.
#   group.share.session.timeout.ms: 45000
#   # Heartbeat interval for streams group members.
#   group.streams.heartbeat.interval.ms: 5000
#   # How long the first assignment of an empty streams group waits for more members to join.
#   group.streams.initial.rebalance.delay.ms: 3000
#   # Maximum number of members in a streams group.
#   group.streams.max.size: 2147483647
#   # Number of standby copies of each stateful task in a streams group.
#   group.streams.num.standby.replicas: 0
#   # Keys of the client.tag.* values in which a task's active and standby copies should differ.
#   group.streams.rack.aware.assignment.tags: 
#   # A streams group member is removed after this time without a heartbeat.
#   group.streams.session.timeout.ms: 45000
#   # How often streams group members report the offsets of their local state.
#   group.streams.task.offset.interval.ms: 60000
#   # How long an object stays in the bucket once it is no longer needed. A broker also deletes no
#   # objects for this long after it starts, or after the bucket is claimed.
#   kronika.storage.delete.grace.ms: 3600000
#   # How often the controller writes an ownership marker and a metadata backup (survey) to the
#   # bucket, and each broker checks the markers.
#   kronika.storage.interval.ms: 60000
#   # How long the preferred replica must be continuously online and in sync before leadership
#   # returns to it.
#   leader.imbalance.check.interval.seconds: 300
#   # Maximum bytes per second that this broker sends to replicas being added, across all partitions
#   # that it leads. Voting replicas are never throttled. Can be changed while the cluster runs.
#   leader.replication.throttled.rate: 9223372036854775807
#   # How long the log cleaner waits before it checks again for a log to compact.
#   log.cleaner.backoff.ms: 15000
#   # Maximum memory for the key map of one compaction pass, at 32 bytes per key. Keys that do not
#   # fit are left for the next pass. A small memory budget (memory_budget_bytes) lowers the
#   # default.
#   log.cleaner.dedupe.buffer.size: 134217728
#   # Maximum bytes per second that compaction reads. It writes no more than that.
#   log.cleaner.io.max.bytes.per.second: 33554432
#   # How often leaders check for segments to delete under retention.ms and retention.bytes.
#   log.retention.check.interval.ms: 300000
#   # Maximum number of new connections per second on a listener. Further connections wait.
#   max.connection.creation.rate: 2147483647
#   # Maximum number of connections per listener.
#   max.connections: 20000
#   # Maximum number of connections per listener from one IP address.
#   max.connections.per.ip: 20000
#   # Bytes per second that this broker's mirrors keep for first copies while they yield to local
#   # producers, in addition to twice the source's write rate. Links with their own rate do not
#   # yield. Not in Kafka. Can be changed while the cluster runs.
#   mirror.first.copy.min.bytes.per.second: 1048576
#   # Default number of partitions of new topics.
#   num.partitions: 1
#   # Maximum length of offset commit metadata.
#   offset.metadata.max.bytes: 4096
#   # How long an offset commit, a group heartbeat or a LeaveGroup request may wait for replication
#   # before it times out.
#   offsets.commit.timeout.ms: 5000
#   # How often the group coordinator checks for expired offsets.
#   offsets.retention.check.interval.ms: 600000
#   # How long committed offsets are retained after their group becomes empty or, for consumers that
#   # assign partitions manually, after the commit.
#   offsets.retention.minutes: 10080
#   # Number of partitions of __consumer_offsets; fixed once the topic exists.
#   offsets.topic.num.partitions: 50
#   # Replication factor of __consumer_offsets, limited to the number of registered brokers.
#   offsets.topic.replication.factor: 3
#   # How long a partition leader retains the state of an inactive idempotent producer, measured by
#   # the time recorded in its log.
#   producer.id.expiration.ms: 86400000
#   # Maximum memory for client requests, from their first byte until the response; one request may
#   # exceed it. At the limit, the broker stops reading requests. It is part of the memory budget
#   # (memory_budget_bytes), and a small budget lowers the default. For each connection, the size of
#   # its largest request (4 KiB to 128 KiB) is exempt. With shards, the main event loop and each
#   # network thread draw on it together.
#   queued.max.request.bytes: 268435456
#   # Maximum bytes per second that are copied between the data directories of this broker. Can be
#   # changed while the cluster runs.
#   replica.alter.log.dirs.io.max.bytes.per.second: 9223372036854775807
#   # Maximum bytes per second that this broker sends from its log segments to each broker that is
#   # catching up. 0 selects a rate that leaves capacity for producers and always exceeds their
#   # throughput. Not in Kafka. Can be changed while the cluster runs.
#   replica.catch.up.bytes.per.second: 0
#   # A follower that has not caught up to the leader's log end for this long is removed from the
#   # ISR.
#   replica.lag.time.max.ms: 10000
#   # With RackAwareReplicaSelector, consumers that set client.rack read from a replica in that rack
#   # while it is caught up with its leader.
#   replica.selector.class: org.apache.kafka.common.replica.LeaderSelector
#   # Maximum size of a request before authentication.
#   sasl.server.max.receive.size: 65536
#   # How often the scrubber reads all of a broker's replicas to find corruption and compare them
#   # with their peers. 0 disables periodic scrubbing.
#   scrub.interval.ms: 604800000
#   # Maximum bytes per second that a broker reads for scrubbing, including reads that other brokers
#   # request.
#   scrub.io.max.bytes.per.second: 16777216
#   # Maximum size of a client request.
#   socket.request.max.bytes: 104857600
#   # How often the coordinator aborts transactions that have timed out.
#   transaction.abort.timed.out.transaction.cleanup.interval.ms: 10000
#   # Maximum transaction.timeout.ms that a producer may request.
#   transaction.max.timeout.ms: 900000
#   # How often the coordinator removes expired transactional ids.
#   transaction.remove.expired.transaction.cleanup.interval.ms: 3600000
#   # Number of partitions of __transaction_state; fixed once the topic exists.
#   transaction.state.log.num.partitions: 50
#   # Replication factor of __transaction_state, limited to the number of registered brokers.
#   transaction.state.log.replication.factor: 3
#   # A transactional id expires after this time without a transaction.
#   transactional.id.expiration.ms: 604800000
