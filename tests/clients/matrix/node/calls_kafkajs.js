// The calls of the admin client of kafkajs; see ../README.md.
const readline = require('node:readline')
const kafkajs = require('kafkajs')
const { tell } = require('./driver')

const TOPIC_ALREADY_EXISTS = 36
const right = (topic) => ({
  resourceType: kafkajs.AclResourceTypes.TOPIC, resourceName: topic, resourcePatternType: kafkajs.ResourcePatternTypes.LITERAL,
  principal: 'User:somebody', host: '*', operation: kafkajs.AclOperationTypes.READ, permissionType: kafkajs.AclPermissionTypes.ALLOW,
})
let admin

const first = (partitions) => partitions.find(({ partition }) => partition === 0)
const assigned = (member) => Object.values(kafkajs.AssignerProtocol.MemberAssignment.decode(member.memberAssignment).assignment).flat()

const calls = {
  connect: async ({ bootstrap }) => {
    await admin?.disconnect()
    admin = new kafkajs.Kafka({ brokers: [bootstrap], logLevel: kafkajs.logLevel.NOTHING, connectionTimeout: 30000 }).admin()
    await admin.connect()
    return Object.keys(calls)
  },
  describe_cluster: async () => {
    const { clusterId, controller, brokers } = await admin.describeCluster()
    return [clusterId, controller, brokers.map(({ nodeId, port }) => [nodeId, port])]
  },
  create_acls: ({ topic }) => admin.createAcls({ acl: [right(topic)] }),
  describe_acls: async ({ topic }) => (await admin.describeAcls(right(topic))).resources.map((acl) => acl.resourceName),
  delete_acls: async ({ topic }) =>
    (await admin.deleteAcls({ filters: [right(topic)] })).filterResponses[0].matchingAcls.map((acl) => acl.resourceName),

  create_topic: async ({ topic, count, key, value, validate }) => {
    const topics = [{ topic, numPartitions: count, replicationFactor: 3, configEntries: [{ name: key, value }] }]
    // Waiting for leaders asks for the topic in a way that creates it.
    const created = await admin.createTopics({ topics, validateOnly: validate, waitForLeaders: !validate, timeout: 30000 })
    if (!created) throw Object.assign(new Error('the topic exists'), { code: TOPIC_ALREADY_EXISTS })
  },
  list_topics: () => admin.listTopics(),
  describe_topic: async ({ topic }) =>
    (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.map((p) => [p.partitionId, p.leader, p.replicas, p.isr]),
  create_partitions: ({ topic, count, validate }) =>
    admin.createPartitions({ topicPartitions: [{ topic, count }], validateOnly: validate, timeout: 30000 }),
  delete_topic: ({ topic }) => admin.deleteTopics({ topics: [topic], timeout: 30000 }),

  describe_config: async ({ kind, name, key }) =>
    (await admin.describeConfigs({ resources: [{ type: kind, name, configNames: [key] }] })).resources[0].configEntries[0].configValue,
  replace_configs: ({ kind, name, key, value, validate }) =>
    admin.alterConfigs({ resources: [{ type: kind, name, configEntries: [{ name: key, value }] }], validateOnly: validate }),

  list_offsets: async ({ topic, time }) => {
    if (time >= 0) return Number(first(await admin.fetchTopicOffsetsByTimestamp(topic, time)).offset)
    return Number(first(await admin.fetchTopicOffsets(topic))[time === -1 ? 'high' : 'low'])
  },
  delete_records: async ({ topic, offset }) => {
    await admin.fetchTopicOffsets(topic) // the next call looks for leaders only in the metadata that the client has
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: String(offset) }] })
  },
  move_partition: ({ topic, replicas }) =>
    admin.alterPartitionReassignments({ topics: [{ topic, partitionAssignment: [{ partition: 0, replicas }] }], timeout: 30000 }),
  list_moves: async ({ topic }) => (await admin.listPartitionReassignments({ topics: [{ topic, partitions: [0] }] })).topics
    .flatMap(({ partitions }) => partitions).map((p) => [p.replicas, p.addingReplicas, p.removingReplicas]),

  list_groups: async () => (await admin.listGroups()).groups.map(({ groupId }) => groupId),
  describe_group: async ({ group }) => {
    const [{ state, protocol, members }] = (await admin.describeGroups([group])).groups
    return [state, protocol, members.map((member) => [member.memberId, member.clientId, assigned(member)])]
  },
  delete_group: ({ group }) => admin.deleteGroups([group]),
  list_group_offsets: async ({ group }) => Number(first((await admin.fetchOffsets({ groupId: group }))[0].partitions).offset),
  set_group_offsets: ({ group, topic, offset }) =>
    admin.setOffsets({ groupId: group, topic, partitions: [{ partition: 0, offset: String(offset) }] }),
  reset_group_offsets: ({ group, topic }) => admin.resetOffsets({ groupId: group, topic, earliest: true }),
}

// The client wraps the broker's error in several ways.
const codeOf = (error) => {
  const inner = error.errors?.[0] ?? error.groups?.[0] ?? error.partitions?.[0] ?? error.error ?? error.cause
  return error.code ?? (inner ? codeOf(inner) : -1)
}

const serve = async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const asked = JSON.parse(line)
    try {
      tell({ result: (await calls[asked.call](asked)) ?? null })
    } catch (error) {
      tell({ error: codeOf(error), text: String(error) })
    }
  }
  process.exit(0)
}

serve()
