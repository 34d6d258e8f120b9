// The acts with transactions; see ../README.md.
package main

import "github.com/twmb/franz-go/pkg/kgo"

func transact(bootstrap, topic string) {
	client := connect(bootstrap, kgo.TransactionalID(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer client.Close()
	for _, value := range []string{"first", "aborted", "last"} {
		check(client.BeginTransaction())
		check(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
		check(client.EndTransaction(ctx, value != "aborted"))
	}
}

func copyRecords(bootstrap, input, output, group string) {
	session := must(kgo.NewGroupTransactSession(seeds(bootstrap), kgo.TransactionalID(group), protocolOr(kgo.InstanceID("only")),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ConsumerGroup(group), kgo.ConsumeTopics(input),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.RequireStableFetchOffsets()))
	// This aborts the transaction of a killed predecessor, whose offsets would hold the consumer up until it times out.
	_, _, err := session.Client().ProducerID(ctx)
	check(err)
	for {
		fetches := session.PollFetches(ctx)
		check(fetches.Err())
		var copies []*kgo.Record
		for _, record := range fetches.Records() {
			copies = append(copies, &kgo.Record{Topic: output, Partition: record.Partition, Value: record.Value})
		}
		check(session.Begin())
		check(session.ProduceSync(ctx, copies...).FirstErr())
		must(session.End(ctx, kgo.TryCommit))
	}
}
