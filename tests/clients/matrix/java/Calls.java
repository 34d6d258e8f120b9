// The calls of Java's admin client and consumer; see ../README.md.
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringDeserializer;

@SuppressWarnings({"deprecation", "removal"})  // programs still use these calls
public class Calls {
  /** The arguments of a call; each call reads those that it needs. */
  public static class Asked {
    public String call, bootstrap, authority, topic, id, group, name, key, value;
    public int broker, count;
    public byte kind;
    public short level, epoch;
    public long offset, time, producer;
    public boolean validate, strict;
    public List<Integer> replicas;
    public List<Byte> types;

    TopicPartition first() { return new TopicPartition(topic, 0); }
    ConfigResource resource() { return new ConfigResource(ConfigResource.Type.forId(kind), name); }
    TopicCollection byId() { return TopicCollection.ofTopicIds(List.of(Uuid.fromString(id))); }
    Map<TopicPartition, OffsetAndMetadata> offsets() { return Map.of(first(), new OffsetAndMetadata(offset)); }
  }

  interface Call { Object make(Asked asked) throws Exception; }

  static final Map<String, Call> calls = new LinkedHashMap<>();
  static String bootstrap;
  static Admin admin;
  static KafkaConsumer<String, String> consumer;

  static <T> T only(KafkaFuture<? extends Map<?, T>> all) throws Exception { return all.get().values().iterator().next(); }

  static <T> List<Object> each(Collection<T> all, Function<T, Object> part) { return all.stream().map(part).toList(); }

  static void cluster() {
    calls.put("describe_cluster", a -> {
      var told = admin.describeCluster();
      return List.of(told.clusterId().get(), told.controller().get().id(), each(told.nodes().get(), n -> List.of(n.id(), n.port())));
    });
    calls.put("describe_features", a -> admin.describeFeatures().featureMetadata().get().finalizedFeatures().get(a.name).maxVersionLevel());
    calls.put("update_features", a -> admin.updateFeatures(
        Map.of(a.name, new FeatureUpdate(a.level, FeatureUpdate.UpgradeType.UPGRADE)), new UpdateFeaturesOptions()).all().get());
    calls.put("describe_quorum", a -> {
      var told = admin.describeMetadataQuorum().quorumInfo().get();
      return List.of(told.leaderId(), each(told.voters(), voter -> voter.replicaId()));
    });
    calls.put("describe_log_dirs", a -> each(only(admin.describeLogDirs(List.of(a.broker)).allDescriptions()).entrySet(),
        dir -> List.of(dir.getKey(), dir.getValue().replicaInfos().get(a.first()).size())));
    calls.put("describe_replica_log_dir", a ->
        only(admin.describeReplicaLogDirs(List.of(new TopicPartitionReplica(a.topic, 0, a.broker))).all()).getCurrentReplicaLogDir());
  }

  static void transactions() {
    calls.put("list_open_transactions", a -> each(admin.listTransactions(
        new ListTransactionsOptions().filterStates(Set.of(TransactionState.ONGOING))).all().get(), t -> t.transactionalId()));
    calls.put("describe_transaction", a -> {
      var told = admin.describeTransactions(List.of(a.name)).description(a.name).get();
      return List.of(told.state().toString(), told.producerId(), told.producerEpoch(), each(told.topicPartitions(), p -> p.topic()));
    });
    calls.put("abort_transaction", a -> admin.abortTransaction(new AbortTransactionSpec(a.first(), a.producer, a.epoch, 0)).all().get());
    calls.put("fence_producer", a -> admin.fenceProducers(List.of(a.name)).all().get());
    calls.put("fence_producer:terminate", a -> admin.forceTerminateTransaction(a.name).result().get());
  }

  static AclBinding right(Asked a) {
    return new AclBinding(new ResourcePattern(ResourceType.TOPIC, a.topic, PatternType.LITERAL),
        new AccessControlEntry("User:somebody", "*", AclOperation.READ, AclPermissionType.ALLOW));
  }

  static void security() {
    calls.put("create_acls", a -> admin.createAcls(List.of(right(a))).all().get());
    calls.put("describe_acls", a -> each(admin.describeAcls(right(a).toFilter()).values().get(), acl -> acl.pattern().name()));
    calls.put("delete_acls", a -> each(admin.deleteAcls(List.of(right(a).toFilter())).all().get(), acl -> acl.pattern().name()));
    calls.put("set_user", a -> admin.alterUserScramCredentials(List.of(
        new UserScramCredentialUpsertion(a.name, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, a.count), a.value))).all().get());
    calls.put("describe_user", a ->
        each(only(admin.describeUserScramCredentials(List.of(a.name)).all()).credentialInfos(), ScramCredentialInfo::iterations));
    calls.put("delete_user", a ->
        admin.alterUserScramCredentials(List.of(new UserScramCredentialDeletion(a.name, ScramMechanism.SCRAM_SHA_512))).all().get());
  }

  static Object partitionsOf(TopicDescription topic) {
    return each(topic.partitions(), p -> List.of(p.partition(), p.leader().id(), each(p.replicas(), Node::id), each(p.isr(), Node::id)));
  }

  static void topics() {
    calls.put("create_topic", a -> admin.createTopics(List.of(new NewTopic(a.topic, a.count, (short) 3).configs(Map.of(a.key, a.value))),
        new CreateTopicsOptions().validateOnly(a.validate)).all().get());
    calls.put("list_topics", a -> admin.listTopics().names().get());
    calls.put("describe_topic", a -> partitionsOf(only(admin.describeTopics(List.of(a.topic)).allTopicNames())));
    calls.put("describe_topic:by id", a -> partitionsOf(only(admin.describeTopics(a.byId()).allTopicIds())));
    calls.put("describe_topic:in pages", a -> partitionsOf(
        only(admin.describeTopics(List.of(a.topic), new DescribeTopicsOptions().partitionSizeLimitPerResponse(1)).allTopicNames())));
    calls.put("create_partitions", a -> admin.createPartitions(Map.of(a.topic, NewPartitions.increaseTo(a.count)),
        new CreatePartitionsOptions().validateOnly(a.validate)).all().get());
    calls.put("delete_topic", a -> admin.deleteTopics(List.of(a.topic)).all().get());
    calls.put("delete_topic:by id", a -> admin.deleteTopics(a.byId()).all().get());
  }

  static Object alter(Asked a, AlterConfigOp.OpType operation) throws Exception {
    return admin.incrementalAlterConfigs(Map.of(a.resource(), List.of(new AlterConfigOp(new ConfigEntry(a.key, a.value), operation))),
        new AlterConfigsOptions().validateOnly(a.validate)).all().get();
  }

  static void configs() {
    calls.put("describe_config", a -> only(admin.describeConfigs(List.of(a.resource())).all()).get(a.key).value());
    calls.put("set_config", a -> alter(a, AlterConfigOp.OpType.SET));
    calls.put("append_to_config", a -> alter(a, AlterConfigOp.OpType.APPEND));
    calls.put("subtract_from_config", a -> alter(a, AlterConfigOp.OpType.SUBTRACT));
    calls.put("reset_config", a -> alter(a, AlterConfigOp.OpType.DELETE));
    calls.put("list_config_resources", a -> each(
        admin.listConfigResources(Set.of(ConfigResource.Type.forId(a.kind)), new ListConfigResourcesOptions()).all().get(), r -> r.name()));
    calls.put("list_client_metrics", a -> each(admin.listClientMetricsResources().all().get(), r -> r.name()));
  }

  static void partitions() {
    var named = Map.of(-1L, OffsetSpec.latest(), -2L, OffsetSpec.earliest(), -3L, OffsetSpec.maxTimestamp(),
        -4L, OffsetSpec.earliestLocal(), -5L, OffsetSpec.latestTiered());
    for (var name : List.of("list_offsets", "find_largest_timestamp", "list_tiered_offsets")) {
      calls.put(name, a ->
          only(admin.listOffsets(Map.of(a.first(), named.getOrDefault(a.time, OffsetSpec.forTimestamp(a.time)))).all()).offset());
    }
    calls.put("delete_records", a -> admin.deleteRecords(Map.of(a.first(), RecordsToDelete.beforeOffset(a.offset))).all().get());
    calls.put("describe_producers", a -> each(only(admin.describeProducers(List.of(a.first())).all()).activeProducers(),
        p -> List.of(p.producerId(), p.lastSequence(), p.lastTimestamp())));
    calls.put("elect_leader", a -> admin.electLeaders(ElectionType.PREFERRED, Set.of(a.first())).all().get());
    for (var name : List.of("move_partition", "cancel_move")) {
      calls.put(name, a -> admin.alterPartitionReassignments(
          Map.of(a.first(), Optional.ofNullable(a.replicas).map(NewPartitionReassignment::new))).all().get());
    }
    calls.put("list_moves", a -> each(admin.listPartitionReassignments(Set.of(a.first())).reassignments().get().values(),
        move -> List.of(move.replicas(), move.addingReplicas(), move.removingReplicas())));
  }

  static Object membersOf(Collection<MemberDescription> members) {
    return each(members, m -> List.of(m.consumerId(), m.clientId(), each(m.assignment().topicPartitions(), TopicPartition::partition)));
  }

  static void groups() {
    calls.put("list_groups", a -> each(admin.listGroups().all().get(), g -> g.groupId()));
    calls.put("list_groups:of consumers", a -> each(admin.listConsumerGroups().all().get(), g -> g.groupId()));
    calls.put("list_stable_groups", a ->
        each(admin.listGroups(new ListGroupsOptions().inGroupStates(Set.of(GroupState.STABLE))).all().get(), g -> g.groupId()));
    calls.put("describe_group", a -> {
      var told = only(admin.describeConsumerGroups(List.of(a.group)).all());
      return List.of(told.groupState().toString(), told.partitionAssignor(), membersOf(told.members()));
    });
    calls.put("describe_new_group", calls.get("describe_group"));
    calls.put("list_new_groups", a ->
        each(admin.listGroups(new ListGroupsOptions().withTypes(Set.of(GroupType.CONSUMER))).all().get(), g -> g.groupId()));
    calls.put("describe_group:classic", a -> {
      var told = only(admin.describeClassicGroups(List.of(a.group)).all());
      return List.of(told.state().toString(), told.protocolData(), membersOf(told.members()));
    });
    calls.put("remove_member", a -> admin.removeMembersFromConsumerGroup(a.group,
        new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove(a.name)))).all().get());
    calls.put("remove_member:all", a ->
        admin.removeMembersFromConsumerGroup(a.group, new RemoveMembersFromConsumerGroupOptions()).all().get());
    calls.put("delete_group", a -> admin.deleteConsumerGroups(List.of(a.group)).all().get());
    calls.put("delete_group:streams", a -> admin.deleteStreamsGroups(List.of(a.group)).all().get());
    calls.put("list_group_offsets", a -> only(admin.listConsumerGroupOffsets(a.group).all()).get(a.first()).offset());
    calls.put("list_group_offsets:streams", a ->
        only(admin.listStreamsGroupOffsets(Map.of(a.group, new ListStreamsGroupOffsetsSpec())).all()).get(a.first()).offset());
    calls.put("set_group_offsets", a -> admin.alterConsumerGroupOffsets(a.group, a.offsets()).all().get());
    calls.put("set_group_offsets:streams", a -> admin.alterStreamsGroupOffsets(a.group, a.offsets()).all().get());
    calls.put("delete_group_offsets", a -> admin.deleteConsumerGroupOffsets(a.group, Set.of(a.first())).all().get());
    calls.put("delete_group_offsets:streams", a -> admin.deleteStreamsGroupOffsets(a.group, Set.of(a.first())).all().get());
  }

  static void shareGroups() {
    calls.put("list_share_groups", a -> each(admin.listGroups(ListGroupsOptions.forShareGroups()).all().get(), g -> g.groupId()));
    calls.put("describe_share_group", a -> {
      var told = only(admin.describeShareGroups(List.of(a.group)).all());
      return List.of(told.groupState().toString(), each(told.members(),
          m -> List.of(m.consumerId(), m.clientId(), each(m.assignment().topicPartitions(), TopicPartition::partition))));
    });
    calls.put("list_share_group_offsets", a -> {
      var told = only(admin.listShareGroupOffsets(Map.of(a.group, new ListShareGroupOffsetsSpec())).all()).get(a.first());
      return List.of(told.startOffset(), told.lag().orElseThrow());
    });
    calls.put("set_share_group_offsets", a -> admin.alterShareGroupOffsets(a.group, Map.of(a.first(), a.offset)).all().get());
    calls.put("delete_share_group_offsets", a -> admin.deleteShareGroupOffsets(a.group, Set.of(a.topic)).all().get());
    calls.put("delete_share_group", a -> admin.deleteShareGroups(List.of(a.group)).all().get());
  }

  static void quotas() {
    calls.put("set_quota", a -> admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("user", a.name)),
        List.of(new ClientQuotaAlteration.Op(a.key, (double) a.count))))).all().get());
    calls.put("describe_quota", a -> only(admin.describeClientQuotas(
        ClientQuotaFilter.containsOnly(List.of(ClientQuotaFilterComponent.ofEntity("user", a.name)))).entities()));
  }

  static void reading() {
    calls.put("assign", a -> {
      consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 100),
          new StringDeserializer(), new StringDeserializer());
      consumer.assign(IntStream.range(0, a.count).mapToObj(number -> new TopicPartition(a.topic, number)).toList());
      return null;
    });
    calls.put("unassign", a -> {
      consumer.assign(consumer.assignment().stream().filter(partition -> !partition.equals(a.first())).toList());
      return null;
    });
    calls.put("poll", a -> {
      var values = new ArrayList<String>();
      consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      return values;
    });
  }

  public static void main(String[] words) throws Exception {
    cluster();
    security();
    topics();
    configs();
    partitions();
    groups();
    shareGroups();
    quotas();
    transactions();
    reading();
    Sharing.addTo(calls);
    calls.put("connect", a -> {
      if (admin != null) admin.close();
      bootstrap = a.bootstrap;
      var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap));
      if (a.authority != null)
        config.putAll(Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", a.authority));
      admin = Admin.create(config);
      return calls.keySet();
    });
    var json = new ObjectMapper();
    for (var lines = new Scanner(System.in); lines.hasNextLine();) {
      var asked = json.readValue(lines.nextLine(), Asked.class);
      Map<String, Object> answer;
      try {
        answer = Collections.singletonMap("result", calls.get(asked.call).make(asked));
      } catch (ExecutionException | RuntimeException error) {
        answer = Map.of("error", Errors.forException(error).code(), "text", error.toString());
      }
      System.out.println(json.writeValueAsString(answer));
    }
    System.exit(0);
  }
}
