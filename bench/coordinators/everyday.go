// The loads of `bench/run.sh everyday`; bench/compare/everyday_measure.py describes how they are driven.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// These three match the defaults of Java's producer.
	everydayBatchBytes = 16 << 10
	everydayLinger     = 5 * time.Millisecond
	everydayBuffered   = 30_000

	// With larger fetches, a lagging consumer would prefetch most of its lag.
	laggingFetchBytes = 64 << 10
	flushTimeout      = 20 * time.Second
)

// A tally collects what a producer or a consumer has completed.
type tally struct {
	sync.Mutex
	latencies       []time.Duration
	errors, batches int
}

func dueTime(record *kgo.Record) time.Time {
	return time.Unix(0, int64(binary.BigEndian.Uint64(record.Value)))
}

func (t *tally) add(record *kgo.Record, err error) {
	t.Lock()
	defer t.Unlock()
	if err != nil {
		t.errors++
	} else {
		t.latencies = append(t.latencies, time.Since(dueTime(record)))
	}
}

func (t *tally) OnProduceBatchWritten(kgo.BrokerMetadata, string, int32, kgo.ProduceBatchMetrics) {
	t.Lock()
	defer t.Unlock()
	t.batches++
}

// Errors are kept.
func (t *tally) restart() {
	t.Lock()
	defer t.Unlock()
	t.latencies, t.batches = nil, 0
}

func (t *tally) snapshot() *tally {
	t.Lock()
	defer t.Unlock()
	return &tally{latencies: slices.Clone(t.latencies), errors: t.errors, batches: t.batches}
}

func (t *tally) count() int {
	t.Lock()
	defer t.Unlock()
	return len(t.latencies)
}

func (t *tally) report(found figures, prefix string) {
	t.Lock()
	defer t.Unlock()
	found["client_errors"] += float64(t.errors)
	found["batches"] += float64(t.batches)
	found[prefix+"bytes"] = float64(len(t.latencies) * recordBytes)
	if len(t.latencies) == 0 {
		return
	}
	slices.Sort(t.latencies)
	for name, permille := range map[string]int{"p50_ms": 500, "p99_ms": 990, "p999_ms": 999} {
		found[prefix+name] = t.latencies[(len(t.latencies)-1)*permille/1000].Seconds() * 1000
	}
}

// Waits until every partition has a leader that responds.
func endOffsets(ctx context.Context, o options) map[int32]kgo.Offset {
	client := o.newClient(kgo.MetadataMinAge(250 * time.Millisecond))
	defer client.Close()
	ends := map[int32]kgo.Offset{}
	for {
		missing := kmsg.ListOffsetsRequestTopic{Topic: o.topic}
		for number := range int32(o.partitions) {
			if _, known := ends[number]; !known {
				partition := kmsg.NewListOffsetsRequestTopicPartition()
				partition.Partition, partition.Timestamp = number, -1
				missing.Partitions = append(missing.Partitions, partition)
			}
		}
		request := kmsg.NewPtrListOffsetsRequest()
		request.Topics = append(request.Topics, missing)
		for _, shard := range client.RequestSharded(ctx, request) {
			if shard.Err != nil {
				continue
			}
			for _, topic := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
				for _, partition := range topic.Partitions {
					if partition.ErrorCode == 0 {
						ends[partition.Partition] = kgo.NewOffset().At(partition.Offset)
					}
				}
			}
		}
		if len(ends) == o.partitions {
			return ends
		}
		check(ctx.Err(), "waiting for leaders")
		time.Sleep(500 * time.Millisecond)
	}
}

// Returns once the consumer has received a first record from the producer.
func startConsumer(ctx context.Context, o options, producer *kgo.Client, consumed *tally) {
	settings := []kgo.Opt{kgo.FetchMaxWait(fetchWait),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{o.topic: endOffsets(ctx, o)})}
	if o.lag > 0 {
		settings = append(settings, kgo.FetchMaxPartitionBytes(laggingFetchBytes))
	}
	consumer := o.newClient(settings...)
	check(producer.ProduceSync(ctx, kgo.SliceRecord(make([]byte, recordBytes))).FirstErr(), "producing the first record")
	check(consumer.PollFetches(ctx).Err(), "consuming the first record")
	go follow(ctx, consumer, o.lag, o.pause, consumed)
}

// Consumes each record no sooner than `lag` after it was due, and pauses once after the first fetch.
func follow(ctx context.Context, consumer *kgo.Client, lag, pause time.Duration, consumed *tally) {
	for ; ctx.Err() == nil; pause = 0 {
		fetches := consumer.PollFetches(ctx)
		time.Sleep(pause)
		fetches.EachError(func(_ string, _ int32, err error) { consumed.add(nil, err) })
		fetches.EachRecord(func(record *kgo.Record) {
			if lag > 0 {
				time.Sleep(time.Until(dueTime(record).Add(lag)))
			}
			consumed.add(record, nil)
		})
	}
}

func everydayProducer(o options) []kgo.Opt {
	return []kgo.Opt{kgo.DefaultProduceTopic(o.topic), kgo.ProducerBatchMaxBytes(everydayBatchBytes), kgo.ProducerLinger(everydayLinger),
		kgo.MaxBufferedRecords(everydayBuffered), kgo.ProducerBatchCompression(kgo.NoCompression())}
}

// Sends until `sending` ends. Records that are buffered by then are still delivered.
func sendKeyed(sending context.Context, producer *kgo.Client, rate int, acknowledged *tally) {
	payload := make([]byte, recordBytes)
	rand.Read(payload)
	begin, done := time.Now(), acknowledged.add
	for number := 0; sending.Err() == nil; number++ {
		due := time.Now()
		if rate > 0 {
			due = begin.Add(time.Duration(number) * time.Second / time.Duration(rate))
			time.Sleep(time.Until(due))
		}
		record := kgo.KeySliceRecord([]byte(strconv.Itoa(number)), slices.Clone(payload))
		binary.BigEndian.PutUint64(record.Value, uint64(due.UnixNano()))
		producer.Produce(context.Background(), record, done)
	}
}

// The records that a consumer has not read yet are the latest ones, so its percentiles need them.
// Returns how many are still missing after flushTimeout.
func awaitConsumer(consumed *tally, records int) int {
	deadline := time.Now().Add(flushTimeout)
	for consumed.count() < records && time.Now().Before(deadline) {
		time.Sleep(5 * time.Millisecond)
	}
	return max(records-consumed.count(), 0)
}

// An idempotent producer with keys, and a consumer that follows it at a distance of o.lag.
func runEveryday(ctx context.Context, o options) figures {
	var acknowledged, consumed tally
	producer := o.newClient(append(everydayProducer(o), kgo.WithHooks(&acknowledged))...)
	startConsumer(ctx, o, producer, &consumed)
	acknowledged.restart()
	fmt.Println("ready")
	input := bufio.NewScanner(os.Stdin)
	input.Scan()

	sending, stop := context.WithCancel(ctx)
	sent := make(chan struct{})
	go func() {
		sendKeyed(sending, producer, o.rate, &acknowledged)
		close(sent)
	}()
	if o.lag > 0 {
		time.Sleep(o.lag)
		acknowledged.restart()
	}
	begin, cpu := time.Now(), cpuSeconds()
	input.Scan()
	stop()

	flushing, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	select {
	case <-sent:
	case <-flushing.Done():
	}
	found := figures{"unacknowledged": 0}
	if producer.Flush(flushing) != nil {
		found["unacknowledged"] = float64(producer.BufferedProduceRecords())
	}
	found["seconds"], found["load_cpu_s"] = time.Since(begin).Seconds(), cpuSeconds()-cpu
	found["consumed_mb_per_s"] = float64(consumed.count()*recordBytes) / found["seconds"] / 1e6
	if o.lag == 0 {
		found["unconsumed"] = float64(awaitConsumer(&consumed, acknowledged.count()))
		found["consumer_late_s"] = time.Since(begin).Seconds() - found["seconds"]
	}
	acknowledged.report(found, "")
	consumed.report(found, "consumed_")
	return found
}

// Reads o.records from the start of the topic, for at most o.duration.
func runBacklog(ctx context.Context, o options) figures {
	reading, cancel := context.WithTimeout(ctx, o.duration)
	defer cancel()
	consumer := o.newClient(kgo.ConsumeTopics(o.topic))
	records := 0
	for records < o.records {
		fetches := consumer.PollFetches(reading)
		if reading.Err() != nil {
			break
		}
		check(fetches.Err(), "reading the backlog")
		records += fetches.NumRecords()
	}
	return figures{"bytes": float64(records * recordBytes)}
}
