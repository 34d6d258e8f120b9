// The load of `bench/run.sh cores`: several producers saturate a topic, and consumer groups read it.
//
// The program prints "ready" once all are connected. The first line of its standard input starts the producers, and
// the second starts the measurement, which ends with the input. Only what completes in between counts, so the figures
// cover neither filling nor draining the producers' buffers.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// A batch of this size holds one record. A request has at most one batch for each partition.
	smallBatchBytes = recordBytes * 3 / 2
	// Enough records for each partition to fill all requests in flight, and the next ones.
	smallBufferedPerPartition = 16

	firstRecordWait = 200 * time.Millisecond
)

type produceCounter struct{ atomic.Int64 }

func (c *produceCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if err == nil && key == kmsg.Produce.Int16() {
		c.Add(1)
	}
}

// Producer `number` sends to o.requestRecords partitions in turn, so its requests have the same size on every broker.
func smallRequests(o options, number int) []kgo.Opt {
	turn := 0
	next := func(_ *kgo.Record, partitions int) int {
		turn = (turn + 1) % o.requestRecords
		return (number*o.requestRecords + turn) % partitions
	}
	return []kgo.Opt{kgo.ProducerBatchMaxBytes(smallBatchBytes), kgo.MaxBufferedRecords(o.requestRecords * smallBufferedPerPartition),
		kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int { return next }))}
}

// Starts the only member of a new group at the end of the log, and returns once it has received a record.
func startGroup(ctx context.Context, o options, number int, producer *kgo.Client, consumed *tally) {
	consumer := o.newClient(kgo.FetchMaxWait(fetchWait), kgo.ConsumeTopics(o.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()),
		kgo.ConsumerGroup(fmt.Sprintf("%s-%d-%d", o.topic, os.Getpid(), number)))
	for received := 0; received == 0; {
		check(producer.ProduceSync(ctx, kgo.SliceRecord(make([]byte, recordBytes))).FirstErr(), "producing the first record")
		polling, cancel := context.WithTimeout(ctx, firstRecordWait)
		received = consumer.PollFetches(polling).NumRecords()
		cancel()
	}
	go follow(ctx, consumer, 0, 0, consumed)
}

func runSaturate(ctx context.Context, o options) figures {
	// The clients share the machine with the broker, so they spend memory to save CPU time.
	debug.SetGCPercent(400)
	var acknowledged, consumed tally
	var requests produceCounter
	endOffsets(ctx, o)
	producers := make([]*kgo.Client, o.producers)
	for number := range producers {
		settings := append(everydayProducer(o), kgo.WithHooks(&acknowledged, &requests))
		if o.requestRecords > 0 {
			settings = append(settings, smallRequests(o, number)...)
		}
		producers[number] = o.newClient(settings...)
	}
	for number := range o.groups {
		startGroup(ctx, o, number, producers[0], &consumed)
	}
	fmt.Println("ready")
	input := bufio.NewScanner(os.Stdin)
	input.Scan()
	for _, producer := range producers {
		go sendKeyed(ctx, producer, 0, &acknowledged)
	}

	input.Scan()
	acknowledged.restart()
	consumed.restart()
	requests.Store(0)
	begin, cpu := time.Now(), cpuSeconds()
	input.Scan()
	found := figures{"seconds": time.Since(begin).Seconds(), "load_cpu_s": cpuSeconds() - cpu, "requests": float64(requests.Load())}
	// Sorting the latencies takes time, in which the other tally must not grow.
	produced, read := acknowledged.snapshot(), consumed.snapshot()
	produced.report(found, "")
	read.report(found, "consumed_")
	return found
}
