// Transactions a second: each producer commits one after the other, with its records dealt over the
// topic's partitions. A run fails unless every commit used the second version of the protocol, and
// a read_committed consumer gets every record once.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	recordBytes = 1024
	// Before the clock starts, these find the coordinator and open the connections.
	firstTransactions = 12
)

// Every record begins with its number, which is taken from `written`.
func commitOne(ctx context.Context, client *kgo.Client, records int, written *atomic.Uint64) {
	id, epoch, err := client.ProducerID(ctx)
	check(err, "getting a producer id")
	check(client.BeginTransaction(), "beginning")
	for range records {
		value := make([]byte, recordBytes)
		binary.BigEndian.PutUint64(value, written.Add(1)-1)
		client.Produce(ctx, kgo.SliceRecord(value), func(_ *kgo.Record, err error) { check(err, "producing") })
	}
	check(client.Flush(ctx), "flushing")
	check(client.EndTransaction(ctx, kgo.TryCommit), "committing")
	nextID, nextEpoch, err := client.ProducerID(ctx)
	check(err, "getting a producer id")
	if nextID == id && nextEpoch != epoch+1 {
		log.Fatalf("a commit took the epoch from %d to %d: this is not transaction.version 2", epoch, nextEpoch)
	}
}

func readBack(ctx context.Context, o options, written uint64) {
	client := o.newClient(kgo.ConsumeTopics(o.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	seen := make([]bool, written)
	for missing := written; missing > 0; {
		poll, cancel := context.WithTimeout(ctx, time.Minute)
		fetches := client.PollFetches(poll)
		cancel()
		check(fetches.Err(), fmt.Sprintf("waiting for %d of %d committed records", missing, written))
		fetches.EachRecord(func(record *kgo.Record) {
			number := binary.BigEndian.Uint64(record.Value)
			if number >= written || seen[number] {
				log.Fatalf("record %d was read twice, or never written", number)
			}
			seen[number] = true
			missing--
		})
	}
}

func runTransactions(ctx context.Context, o options) figures {
	var written, commits atomic.Uint64
	var running sync.WaitGroup
	clients := make([]*kgo.Client, o.producers)
	for i := range clients {
		clients[i] = o.newClient(kgo.TransactionalID(fmt.Sprint(o.topic, "-", i)), kgo.DefaultProduceTopic(o.topic),
			kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer clients[i].Close()
		running.Go(func() {
			for range firstTransactions {
				commitOne(ctx, clients[i], o.records, &written)
			}
		})
	}
	running.Wait()
	begin := time.Now()
	for _, client := range clients {
		running.Go(func() {
			for time.Since(begin) < o.duration {
				commitOne(ctx, client, o.records, &written)
				commits.Add(1)
			}
		})
	}
	running.Wait()
	seconds := time.Since(begin).Seconds()
	readBack(ctx, o, written.Load())
	return figures{"transactions": float64(commits.Load()), "transactions_per_s": float64(commits.Load()) / seconds}
}
