# A node file with every key that there is. A line that is commented out shows the default.
# KRONIKA_<KEY> in the environment and --set KEY=VALUE win over this file.

# This broker's number; no other broker of the cluster has it. (integer; 1 to 2147483647)
node_id: 1

# Where the broker stands, also as zone/host. Replicas are spread over racks. Empty: none. (text;
# any text)
# rack:

# Journal, segments and state. Made ready by `kronika format`. (text; a folder)
data_dir: /var/lib/kronika

# Where Kafka clients are listened for. (list; NAME://HOST:PORT)
# listeners: PLAINTEXT://127.0.0.1:9092

# What clients are told to connect to, by listener name. Empty: the same as listeners. An address
# that can only be listened on (0.0.0.0) is refused. (list; NAME://HOST:PORT)
# advertised_listeners:

# Where other brokers are listened for; 0.0.0.0:9192 if they are on other hosts. (address;
# HOST:PORT)
# peer_listener: 127.0.0.1:9192

# How other brokers are dialled. grpc passes proxies that route HTTP/2, and costs more. A running
# cluster goes through accept_grpc, with a rolling restart for each step. (choice; sockets,
# accept_grpc, grpc)
# peer_transport: sockets

# Where /livez, /readyz, /metrics, /v1/status and /console/ are. (address; HOST:PORT)
# admin_listener: 127.0.0.1:9644

# Who may see the web console, which shows records: this machine (local), everybody who reaches
# admin_listener (open), or nobody (off). (choice; local, open, off)
# console: local

# More host names under which browsers may open the console, such as that of a proxy. (list; HOST)
# console_hosts:

# Where other brokers are, if they are not found under the addresses of the founding text and of the
# cluster, which are tried, too. This broker's own entry is what the others are told. (list;
# ID@HOST:PORT)
# cluster_peers:

# A record is acknowledged when it is on the disks of a majority. (choice; fsync)
# durability: fsync

# Files of the journal; its size is fixed. (integer; 4 to 1024)
# journal_files: 8

# Size of one journal file. A record batch can be 5/8 of it at most, and about a twelfth of the
# journal. (size; 16MiB to 1GiB)
# journal_file_bytes: 64MiB

# How the journal is written: io_uring, or a thread with pwritev and fdatasync. auto takes the first
# that works. (choice; auto, uring, thread)
# journal_io: auto

# While syncs of the journal take longer than this, consumers' reads from the disk are slowed. 0:
# never. (integer; 0 to 60000)
# slow_sync_ms: 10

# Memory for requests, fetches, caches and replication together. auto: three quarters of the
# container's limit, or of the machine's memory. (size; auto, or 256MiB to 1024GiB)
# memory_budget_bytes: auto

# Memory for the newest records of all partitions. auto: 256MiB, less in a small budget. (size;
# auto, or 16MiB to 1024GiB)
# tail_cache_bytes: auto

# Records are refused by the partitions that this broker leads (KAFKA_STORAGE_ERROR) while less than
# this is free on the disk of data_dir; reads go on. (size; 0 to 1024GiB)
# disk_reserve_bytes: 1GiB

# Threads that serve clients and other brokers. One decides; the others read, encrypt and send what
# is large, and as many again check producers' batches. auto: half of the usable cores, 8 at most.
# (integer; auto, or 1 to 64)
# workers: auto

# The ports that may listen beyond this machine although they lack encryption or login. (list; true,
# false, or names of listeners, peer, admin)
# allow_insecure: false

# What each listener speaks: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener with one of
# these names needs no entry; any other without an entry speaks PLAINTEXT. (list; NAME:PROTOCOL)
# listener_protocols:

# The certificate that clients see, followed by its intermediates. All files of certificates and
# keys are read again when they change. (text; a PEM file)
# tls_certificate:

# The private key of tls_certificate, without a password. (text; a PEM file)
# tls_key:

# The authorities that issue clients' certificates. (text; a PEM file)
# tls_client_authority:

# Whether clients show a certificate. A value without a listener's name holds for all SSL listeners,
# not for SASL_SSL. (list; none, requested, required, also as NAME:VALUE)
# tls_client_auth: none

# How a certificate's subject becomes a user's name, as Kafka's ssl.principal.mapping.rules. (list;
# DEFAULT, RULE:PATTERN/REPLACEMENT/[L|U])
# tls_principal_rules: DEFAULT

# TLS between brokers. A running cluster takes the values in this order, with a rolling restart for
# each; only require keeps strangers out. (choice; off, accept, dial, require)
# peer_tls: off

# The certificate that other brokers see. It names the cluster and this broker. (text; a PEM file)
# peer_tls_certificate:

# The private key of peer_tls_certificate, without a password. (text; a PEM file)
# peer_tls_key:

# The authorities that issue brokers' certificates, and no others. (text; a PEM file)
# peer_tls_authority:

# Whether admin_listener speaks HTTPS, with tls_certificate. (boolean; true, false)
# admin_tls: false

# When admin_listener demands a login: while rights are enforced (auto), or always. (choice; auto,
# required)
# admin_login: auto

# How clients may log in; PLAIN and OAUTHBEARER over TLS only. Empty: the first three, and
# OAUTHBEARER if oauth_keys is set. (list; SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER)
# sasl_mechanisms:

# The public keys with which tokens are checked. (text; a JWKS file)
# oauth_keys:

# What a token's iss claim must be. (text; any text)
# oauth_issuer:

# What a token's aud claim must name. (text; any text)
# oauth_audience:

# The signatures that a token may have, such as RS256. (list; RS, PS or ES with 256, 384 or 512)
# oauth_algorithms:

# The claim of a token that holds the user's name. (text; any text)
# oauth_principal_claim: sub

# The principals that have every right on this broker, whatever the ACLs say. (list; User:NAME)
# super_users:

# A connection that has not finished its TLS handshake and login in this time is closed. (integer; 1
# to 3600)
# login_timeout_seconds: 30

# Most connections from one address that have not finished handshake and login. (integer; 1 to
# 10000)
# logins_per_address: 1000

# Most new connections a second from one address to listeners with TLS or login. (integer; 1 to
# 1000000)
# login_rate_per_address: 1000

# The bucket for tiered storage, the same on all brokers. Empty: none. (text; s3://BUCKET/PREFIX)
# storage_url:

# The store's S3 API. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon's in the region.
# (text; http(s)://HOST:PORT)
# storage_endpoint:

# The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1. (text; a region)
# storage_region:

# Whether the bucket's name goes into the path, and not before the host. auto: if an endpoint is
# given, or the name has a dot. (choice; auto, true, false)
# storage_path_style: auto

# The authorities of the store's certificate. Empty: AWS_CA_BUNDLE, or the system's. (text; a PEM
# file)
# storage_ca_file:

# The server-side encryption that uploads ask for. Empty: the bucket's default. (text; AES256,
# aws:kms or aws:kms:dsse)
# storage_encryption:

# The KMS key for storage_encryption. Empty: the store chooses one. (text; a key's id, alias or ARN)
# storage_encryption_kms_key:

# The bucket's keys, as AWS's credentials file or an env file; it may change at any time. If no
# source of keys is set, the AWS_* variables count. (text; a file)
# storage_credentials_file:

# A web identity token, which is exchanged for the keys of storage_role_arn. (text; a file)
# storage_web_identity_file:

# The role for the web identity token. Empty: AWS_ROLE_ARN. (text; an ARN)
# storage_role_arn:

# Where that token is exchanged. Empty: AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL, or Amazon's. (text;
# http(s)://HOST:PORT)
# storage_sts_endpoint:

# The service that has the keys of this instance's role; on EC2 http://169.254.169.254. Empty: none
# is asked. (text; http(s)://HOST:PORT)
# storage_instance_metadata:

# The time for one upload or other request to the store, with its retries. (integer; 1 to 3600)
# storage_timeout_seconds: 60

# Memory for records that were read from the bucket. auto: 256MiB, less in a small budget. (size;
# auto, or 32MiB to 1024GiB)
# storage_cache_bytes: auto

# Where log lines are added. SIGHUP opens it again, for who rotates it. Empty: standard error.
# (text; a file)
# log_file:

# The least important line that is written. (choice; trace, debug, info, warn, error, off)
# log_level: info

# Lines for people, or one JSON object a line. (choice; text, json)
# log_format: text

# What topics have that do not set it themselves. (map; Kafka's topic config names)
# topic_defaults:
#   # What happens to old records: with delete they go by retention.ms and retention.bytes, with
#   # compact the last record of each key is kept; both may be given.
#   cleanup.policy: delete
#   # How hard gzip tries, where compression.type asks for it: 1 is fast, 9 is small, -1 is between
#   # them.
#   compression.gzip.level: -1
#   # How hard lz4 tries, where compression.type asks for it: 9 is its fast mode, any other level
#   # its thorough one, smaller the higher it is.
#   compression.lz4.level: 9
#   # How the leader compresses records. With producer they stay as they came; with anything else it
#   # compresses those anew that came otherwise, which costs it processor time.
#   compression.type: producer
#   # How hard zstd tries, where compression.type asks for it: smaller the higher it is.
#   compression.zstd.level: 3
#   # How long a tombstone of a compacted topic is kept after the compaction that first met it.
#   delete.retention.ms: 86400000
#   # Bytes of records between two entries of a segment's offset index.
#   index.interval.bytes: 4096
#   # Longest time that records of a tiered topic wait for their upload. Each upload of a partition
#   # is one request to the store.
#   kronika.remote.upload.interval.ms: 300000
#   # Bytes that each replica of a tiered partition keeps on its disk, -2 for as many as
#   # retention.bytes. Only uploaded segments go.
#   local.retention.bytes: -2
#   # How long a tiered topic's records stay on the brokers' disks, -2 for as long as retention.ms.
#   # Only uploaded segments go.
#   local.retention.ms: -2
#   # A segment that began this long ago is compacted whatever the dirty ratio, and a new one is
#   # begun by then.
#   max.compaction.lag.ms: 9223372036854775807
#   # Largest record batch that is taken, as compressed by the producer. Whatever is set, none is
#   # larger than the smallest journal among the replicas takes: 41,938,944 with the default size.
#   max.message.bytes: 1048588
#   # A record whose time is further ahead of the leader's clock than this is refused; of no use
#   # with LogAppendTime.
#   message.timestamp.after.max.ms: 3600000
#   # A record whose time is further behind the leader's clock than this is refused; of no use with
#   # LogAppendTime.
#   message.timestamp.before.max.ms: 9223372036854775807
#   # Whether a record's time is the producer's or the moment of its append.
#   message.timestamp.type: CreateTime
#   # Share of uncompacted bytes above which compaction starts.
#   min.cleanable.dirty.ratio: 0.5
#   # Shortest time that a record stays uncompacted after its append.
#   min.compaction.lag.ms: 0
#   # Replicas that must have a record before acks=all is answered; a majority always must.
#   min.insync.replicas: 1
#   # Whether a tiered topic stops uploading. What the bucket has can still be read.
#   remote.log.copy.disable: false
#   # Must be set on the topic itself to switch remote.storage.enable off. The records that only the
#   # bucket has are then deleted.
#   remote.log.delete.on.disable: false
#   # Whether records are uploaded to the cluster's bucket. A compacted topic also stays whole on
#   # the brokers.
#   remote.storage.enable: false
#   # Bytes that a partition keeps, below 0 for all: the oldest segment goes when no less than that
#   # stays. Topics from before metadata version 2 go by their own value only.
#   retention.bytes: -1
#   # How long records are kept, -1 for ever; a segment goes when its youngest record is older.
#   # Topics from before metadata version 2 go by their own value only.
#   retention.ms: 604800000
#   # Size at which a new segment file is begun.
#   segment.bytes: 1073741824
#   # Age at which a new segment file is begun.
#   segment.ms: 604800000

# Behaviour of the broker, under Kafka's names. (map; Kafka's broker config names)
# broker_defaults:
#   # Whether a Metadata request that allows it creates the topics it names.
#   auto.create.topics.enable: true
#   # Whether leaders return to their preferred replicas, the first ones, by themselves.
#   auto.leader.rebalance.enable: true
#   # The balancer moves replicas off a disk that is fuller. Not in Kafka. Can be changed while the
#   # cluster runs.
#   balance.disk.percent: 80
#   # Other brokers take the replicas and the vote of one that is away for so long. Not in Kafka.
#   # Can be changed while the cluster runs.
#   balance.repair.after.ms: 900000
#   # Whether the replication throttles also limit copies that replace a lost replica. Not in Kafka.
#   # Can be changed while the cluster runs.
#   balance.repair.throttled: true
#   # The balancer only repairs for so long after a broker came, went or restarted. Not in Kafka.
#   # Can be changed while the cluster runs.
#   balance.settle.ms: 300000
#   # How long the answer to a failed login is held back.
#   connection.failed.authentication.delay.ms: 100
#   # A client connection without traffic is closed after this time.
#   connections.max.idle.ms: 600000
#   # A client has to log in again on its connection within this time; 0 means never.
#   connections.max.reauth.ms: 0
#   # Replicas of a topic created without a count; 0 means three, or all registered brokers if there
#   # are fewer.
#   default.replication.factor: 0
#   # How long `kronika topic undelete` can bring a deleted topic back, while the disks have room; 0
#   # removes it at once. The controller's value at the deletion counts. Not in Kafka. Can be
#   # changed while the cluster runs.
#   delete.topic.grace.ms: 3600000
#   # Whether a share group's dead-letter topic is created with its first letter.
#   errors.deadletterqueue.auto.create.topics.enable: false
#   # The names of dead-letter topics have to begin with this.
#   errors.deadletterqueue.topic.name.prefix: dlq.
#   # While several principals produce, one whose requests queue for longer than this gets fewer of
#   # them in flight. 0: never.
#   fair.produce.delay.ms: 3
#   # Most bytes of one fetch response, at least one batch.
#   fetch.max.bytes: 57671680
#   # Most bytes that each other broker sends in a second to replicas that are being added on this
#   # one; in the node file, that this broker sends to each other one. Can be changed while the
#   # cluster runs.
#   follower.replication.throttled.rate: 9223372036854775807
#   # The assignors that members may name in group.remote.assignor; the first is the default.
#   group.consumer.assignors: uniform,range
#   # Time between the heartbeats of a member with group.protocol=consumer.
#   group.consumer.heartbeat.interval.ms: 5000
#   # Most members of one group with group.protocol=consumer.
#   group.consumer.max.size: 2147483647
#   # Whether a group with members may change from the classic protocol to the new one (upgrade),
#   # and back (downgrade).
#   group.consumer.migration.policy: bidirectional
#   # A member with group.protocol=consumer is removed after this time without a heartbeat.
#   group.consumer.session.timeout.ms: 45000
#   # How long the first generation of an empty group waits for more members.
#   group.initial.rebalance.delay.ms: 3000
#   # Longest session timeout that a member of a group may ask for.
#   group.max.session.timeout.ms: 1800000
#   # Most members of one classic group.
#   group.max.size: 2147483647
#   # Shortest session timeout that a member of a group may ask for.
#   group.min.session.timeout.ms: 6000
#   # A record is given up when so many deliveries have ended without its acceptance.
#   group.share.delivery.count.limit: 5
#   # Time between the heartbeats of a share group's member.
#   group.share.heartbeat.interval.ms: 5000
#   # Share consumers that this broker serves at a time.
#   group.share.max.share.sessions: 2000
#   # Most members of one share group.
#   group.share.max.size: 200
#   # Records of one partition that a share group's members hold at a time.
#   group.share.partition.max.record.locks: 2000
#   # A record that its member has not acknowledged or renewed for so long is released.
#   group.share.record.lock.duration.ms: 30000
#   # A share group's member is removed after this time without a heartbeat.
#   group.share.session.timeout.ms: 45000
#   # How long an object stays in the bucket after its release. A broker also deletes nothing for
#   # this long after its start, or after a claim.
#   kronika.storage.delete.grace.ms: 3600000
#   # How often the controller writes an owner mark and a survey to the bucket, and each broker
#   # lists the marks.
#   kronika.storage.interval.ms: 60000
#   # A leader returns to its preferred replica when that one was up and in sync for this long
#   # without a break.
#   leader.imbalance.check.interval.seconds: 300
#   # Most bytes that this broker sends in a second to replicas that are being added, of all
#   # partitions that it leads; replicas that have a vote are never held up. Can be changed while
#   # the cluster runs.
#   leader.replication.throttled.rate: 9223372036854775807
#   # How long compaction rests before it looks again for a log to compact.
#   log.cleaner.backoff.ms: 15000
#   # Most memory for the keys of one pass of compaction, 32 bytes a key; what does not fit is the
#   # next pass's.
#   log.cleaner.dedupe.buffer.size: 134217728
#   # Most bytes that compaction reads in a second; it writes no more than that.
#   log.cleaner.io.max.bytes.per.second: 33554432
#   # How often leaders look for what retention.ms and retention.bytes let go.
#   log.retention.check.interval.ms: 300000
#   # New connections a second that a listener accepts; the others wait.
#   max.connection.creation.rate: 2147483647
#   # Most connections of one listener.
#   max.connections: 20000
#   # Most connections of one listener from one address.
#   max.connections.per.ip: 20000
#   # Partitions of a topic created without a count.
#   num.partitions: 1
#   # Most letters of the text that a consumer stores with an offset.
#   offset.metadata.max.bytes: 4096
#   # How long a commit may wait for the replicas of its group's partition.
#   offsets.commit.timeout.ms: 5000
#   # How often offsets are looked through for those that expired.
#   offsets.retention.check.interval.ms: 600000
#   # Offsets expire this long after their group became empty, or after their commit if the group
#   # has no members of its own.
#   offsets.retention.minutes: 10080
#   # Partitions of __consumer_offsets; fixed once the topic exists.
#   offsets.topic.num.partitions: 50
#   # Replicas of __consumer_offsets; all registered brokers if there are fewer.
#   offsets.topic.replication.factor: 3
#   # How long a partition's leader remembers an idempotent producer that is silent, by the time of
#   # its log.
#   producer.id.expiration.ms: 86400000
#   # Most bytes of requests that all client connections together hold, from their first byte to
#   # their answer, and one request more. What exceeds it is not read yet. Of each connection as
#   # much as its largest request, 4 KiB to 128 KiB, does not count.
#   queued.max.request.bytes: 268435456
#   # Most bytes that this broker sends in a second from its segments to each broker that catches
#   # up. 0 means a share that leaves room for producers and is always more than they write. Not in
#   # Kafka. Can be changed while the cluster runs.
#   replica.catch.up.bytes.per.second: 0
#   # A replica that has not caught up with its leader's end for this long leaves the ISR.
#   replica.lag.time.max.ms: 10000
#   # With RackAwareReplicaSelector, consumers that set client.rack read from a replica in that rack
#   # while it is level with its leader.
#   replica.selector.class: org.apache.kafka.common.replica.LeaderSelector
#   # Largest request before login.
#   sasl.server.max.receive.size: 65536
#   # How often a broker reads and compares all of its replicas; 0: never.
#   scrub.interval.ms: 604800000
#   # Most bytes that a broker reads in a second for its passes and its peers'.
#   scrub.io.max.bytes.per.second: 16777216
#   # Largest request that a client may send.
#   socket.request.max.bytes: 104857600
#   # How often a coordinator looks for transactions whose time is up, and aborts them.
#   transaction.abort.timed.out.transaction.cleanup.interval.ms: 10000
#   # Longest transaction.timeout.ms that a producer may ask for.
#   transaction.max.timeout.ms: 900000
#   # How often a coordinator looks for transactional ids that expired.
#   transaction.remove.expired.transaction.cleanup.interval.ms: 3600000
#   # Partitions of __transaction_state; fixed once the topic exists.
#   transaction.state.log.num.partitions: 50
#   # Replicas of __transaction_state; all registered brokers if there are fewer.
#   transaction.state.log.replication.factor: 3
#   # A transactional id without a transaction is forgotten after this time.
#   transactional.id.expiration.ms: 604800000
