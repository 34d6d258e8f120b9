// Loads of a share group, which has the topic's name and begins at its start. No clock runs before
// every consumer has had a record.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	stuckEvery = 10_000
	// A value begins with its number, then says whether it is stuck. A probe has no value.
	stuckByte = 8
	fetchWait = 500 * time.Millisecond
)

// franz-go accepts what was polled, unless a record has lost the context that came with it.
type forgetStuck struct{}

func (forgetStuck) OnFetchRecordBuffered(record *kgo.Record) {
	if len(record.Value) > 0 && record.Value[stuckByte] == 1 {
		record.Context = context.Background()
	}
}

type queue struct {
	options
	producer  *kgo.Client
	consumers []*kgo.Client
	confirmed atomic.Int64 // answers without an error, by partition
}

func newQueue(ctx context.Context, o options, more ...kgo.Opt) *queue {
	q := &queue{options: o, producer: o.newClient(kgo.DefaultProduceTopic(o.topic),
		kgo.ProducerBatchMaxBytes(64<<10), kgo.ProducerBatchCompression(kgo.NoCompression()))}
	prober := o.newClient(kgo.DefaultProduceTopic(o.topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	defer prober.Close()
	var joined atomic.Int64
	var running sync.WaitGroup
	probing, stop := context.WithCancel(ctx)
	for range o.consumers {
		// With the client's own pauses after an error, a new leader would be found seconds late.
		client := o.newClient(append(more, kgo.ShareGroup(o.topic), kgo.ConsumeTopics(o.topic), kgo.FetchMaxWait(fetchWait),
			kgo.MetadataMinAge(100*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }),
			kgo.WithHooks(forgetStuck{}), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
				if results.Ok() {
					q.confirmed.Add(1)
				}
			}))...)
		q.consumers = append(q.consumers, client)
		running.Go(func() {
			first := sync.OnceFunc(func() { joined.Add(1) })
			for probing.Err() == nil {
				client.PollFetches(probing).EachRecord(func(*kgo.Record) { first() })
				client.MarkAcks(kgo.AckAccept)
			}
		})
	}
	for joined.Load() < int64(o.consumers) {
		check(prober.ProduceSync(ctx, &kgo.Record{}).FirstErr(), "waiting until every consumer has had a record")
	}
	stop()
	running.Wait()
	return q
}

func (q *queue) close() {
	var running sync.WaitGroup
	for _, client := range append(q.consumers, q.producer) {
		running.Go(client.Close)
	}
	running.Wait()
}

// Writes the records while no consumer fetches.
func (q *queue) fill(ctx context.Context, prepare func(number int, record *kgo.Record)) {
	for _, client := range q.consumers {
		client.PauseFetchTopics(q.topic)
		defer client.ResumeFetchTopics(q.topic)
	}
	time.Sleep(2 * fetchWait) // for the fetches that wait at a broker
	for number := range q.records {
		record := kgo.SliceRecord(make([]byte, recordBytes))
		binary.BigEndian.PutUint64(record.Value, uint64(number))
		if prepare != nil {
			prepare(number, record)
		}
		q.producer.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err, "producing") })
	}
	check(q.producer.Flush(ctx), "flushing")
}

// Accepts until every record has come, or for `limit`; gives the records a second. `first` sees each once.
func (q *queue) drain(ctx context.Context, limit time.Duration, first func(number uint64)) float64 {
	seen := make([]atomic.Bool, q.records)
	var count atomic.Int64
	var running sync.WaitGroup
	begin := time.Now()
	polling, stop := context.WithTimeout(ctx, limit)
	defer stop()
	for _, client := range q.consumers {
		running.Go(func() {
			for polling.Err() == nil {
				client.PollFetches(polling).EachRecord(func(record *kgo.Record) {
					if len(record.Value) == 0 || seen[binary.BigEndian.Uint64(record.Value)].Swap(true) {
						return
					}
					if first != nil {
						first(binary.BigEndian.Uint64(record.Value))
					}
					if count.Add(1) == int64(q.records) {
						stop()
					}
				})
				client.MarkAcks(kgo.AckAccept)
			}
		})
	}
	running.Wait()
	return float64(count.Load()) / time.Since(begin).Seconds()
}

func (q *queue) drainAll(ctx context.Context, first func(number uint64)) float64 {
	rate := q.drain(ctx, patience, first)
	check(ctx.Err(), "waiting for every record")
	return rate
}

func runDrain(ctx context.Context, o options) figures {
	q := newQueue(ctx, o)
	defer q.close()
	q.fill(ctx, nil)
	return figures{"records_per_s": q.drainAll(ctx, nil)}
}

// The same drain twice. The second ends after `duration`, as a stuck record may hold up its partition.
func runStuck(ctx context.Context, o options) figures {
	q := newQueue(ctx, o)
	defer q.close()
	q.fill(ctx, nil)
	plain := q.drainAll(ctx, nil)
	q.fill(ctx, func(number int, record *kgo.Record) {
		if number%stuckEvery == stuckEvery-1 {
			record.Value[stuckByte] = 1
		}
	})
	stuck := q.drain(ctx, o.duration, nil)
	return figures{"records_per_s": stuck, "stuck_by_plain": stuck / plain}
}

// Takes one record and accepts it; gives how long the answer took, and whether it was a good one.
func (q *queue) acceptOne(ctx context.Context) (time.Duration, bool) {
	client := q.consumers[0]
	for client.PollFetches(ctx).NumRecords() == 0 {
		check(ctx.Err(), "waiting for a record")
	}
	before, begin := q.confirmed.Load(), time.Now()
	client.MarkAcks(kgo.AckAccept)
	check(client.FlushAcks(ctx), "acknowledging")
	return time.Since(begin), q.confirmed.Load() > before
}

func newQueueOfSingles(ctx context.Context, o options) *queue {
	q := newQueue(ctx, o, kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict())
	q.fill(ctx, nil)
	return q
}

func percentileMs(times []time.Duration, percent int) float64 {
	slices.Sort(times)
	return times[(len(times)-1)*percent/100].Seconds() * 1000
}

func runAcknowledge(ctx context.Context, o options) figures {
	q := newQueueOfSingles(ctx, o)
	defer q.close()
	var times []time.Duration
	for begin := time.Now(); len(times) < o.records && time.Since(begin) < o.duration; {
		took, confirmed := q.acceptOne(ctx)
		if !confirmed {
			log.Fatal("an acknowledgement was refused")
		}
		times = append(times, took)
	}
	return figures{"p50_ms": percentileMs(times, 50), "p99_ms": percentileMs(times, 99)}
}

// The longest time without a confirmed acknowledgement. After the line "ready" the caller kills the
// leader, and then closes the standard input.
func runFailover(ctx context.Context, o options) figures {
	const around = 100
	q := newQueueOfSingles(ctx, o)
	defer q.close()
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	var killed atomic.Bool
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		killed.Store(true)
	}()
	var longest time.Duration
	var last time.Time
	for count, after := 0, 0; after < around; time.Sleep(5 * time.Millisecond) {
		if _, confirmed := q.acceptOne(ctx); !confirmed {
			continue
		}
		if count++; count == around {
			fmt.Println("ready")
		} else if count > around {
			longest = max(longest, time.Since(last))
		}
		if last = time.Now(); killed.Load() {
			after++
		}
	}
	return figures{"pause_s": longest.Seconds()}
}

// All records wait at once, and then fall due evenly within `duration`.
func runDelayed(ctx context.Context, o options) figures {
	q := newQueue(ctx, o)
	defer q.close()
	begin := time.Now().Add(o.duration + 4*fetchWait)
	due := func(number int) int64 {
		return begin.UnixMilli() + o.duration.Milliseconds()*int64(number)/int64(o.records)
	}
	q.fill(ctx, func(number int, record *kgo.Record) {
		record.Headers = []kgo.RecordHeader{{Key: "kronika-deliver-at", Value: strconv.AppendInt(nil, due(number), 10)}}
	})
	if time.Now().After(begin) {
		log.Fatal("the first record fell due before the last was written; give a longer --duration")
	}
	late := make([]time.Duration, o.records)
	q.drainAll(ctx, func(number uint64) { late[number] = time.Since(time.UnixMilli(due(int(number)))) })
	if early := -percentileMs(late, 0); early > 1 {
		log.Fatalf("a record came %.0f ms before its time", early)
	}
	return figures{"p50_ms": percentileMs(late, 50), "p99_ms": percentileMs(late, 99), "max_ms": percentileMs(late, 100)}
}
