// Loads for the coordinators of transactions and of consumer groups, and for share groups, with
// franz-go. The other loads use Debian's librdkafka, which knows none of KIP-890, KIP-848 and KIP-932.
// The everyday load is here too, because it needs many partitions in one produce request.
//
//	bench_coordinators transactions|leave|drain|stuck|acknowledge|failover|delayed|everyday|backlog|saturate
//		--bootstrap HOST:PORT,... --topic NAME [OPTION...]
//
// Prints one JSON object. Exit codes: 0 measured, 1 failed, 2 usage.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// How long a load may take beside its measured time.
const patience = 10 * time.Minute

type options struct {
	bootstrap, topic                    string
	producers, consumers, records, rate int
	partitions, groups, members, leaves int
	requestRecords                      int
	duration, heartbeat, lag, pause     time.Duration
}

type figures map[string]float64

func check(err error, doing string) {
	if err != nil {
		log.Fatalf("%s: %v", doing, err)
	}
}

func (o options) newClient(more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(more, kgo.SeedBrokers(strings.Split(o.bootstrap, ",")...))...)
	check(err, "making a client")
	return client
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage), "reading the processor time")
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func main() {
	log.SetFlags(0)
	var o options
	flags := flag.NewFlagSet("bench_coordinators transactions|leave|drain|stuck|acknowledge|failover|delayed|everyday|backlog|saturate",
		flag.ExitOnError)
	flags.StringVar(&o.bootstrap, "bootstrap", "", "the brokers")
	flags.StringVar(&o.topic, "topic", "", "an empty topic")
	flags.IntVar(&o.producers, "producers", 1, "transactions, saturate: producers side by side")
	flags.IntVar(&o.records, "records", 1, "transactions: records in each; queues, backlog: in all")
	flags.IntVar(&o.consumers, "consumers", 1, "queues: members of the share group")
	flags.DurationVar(&o.duration, "duration", 10*time.Second, "transactions, queues, backlog: the measured time")
	flags.IntVar(&o.partitions, "partitions", 30, "leave, everyday, saturate: of the topic; for leave, at least one for each member")
	flags.IntVar(&o.groups, "groups", 1, "leave, saturate: groups side by side")
	flags.IntVar(&o.members, "members", 10, "leave: members of each group")
	flags.IntVar(&o.leaves, "leaves", 1, "leave: how many of them leave, one after the other")
	flags.DurationVar(&o.heartbeat, "heartbeat", 5*time.Second, "leave: joins and leaves are spread over this time")
	flags.IntVar(&o.rate, "rate", 0, "everyday: records per second; 0 is as fast as possible")
	flags.DurationVar(&o.lag, "lag", 0, "everyday: how far the consumer stays behind")
	flags.IntVar(&o.requestRecords, "request-records", 0, "saturate: batches of one record in each request; 0 is default batching")
	flags.DurationVar(&o.pause, "pause", 0, "everyday: how long the consumer pauses after its first fetch")
	loads := map[string]func(context.Context, options) figures{"transactions": runTransactions, "leave": runLeaves,
		"drain": runDrain, "stuck": runStuck, "acknowledge": runAcknowledge, "failover": runFailover, "delayed": runDelayed,
		"everyday": runEveryday, "backlog": runBacklog, "saturate": runSaturate}
	known := len(os.Args) > 1 && loads[os.Args[1]] != nil && flags.Parse(os.Args[2:]) == nil
	positive := slices.Min([]int{o.producers, o.consumers, o.records, o.groups, o.leaves}) > 0 && min(o.duration, o.heartbeat) > 0
	if !known || !positive || o.bootstrap == "" || o.topic == "" || o.leaves >= o.members || o.members > o.partitions {
		flags.Usage()
		os.Exit(2)
	}
	ctx, cancel := context.WithTimeout(context.Background(), o.duration+patience)
	defer cancel()
	found := loads[os.Args[1]](ctx, o)
	found["client_cpu_s"] = cpuSeconds()
	check(json.NewEncoder(os.Stdout).Encode(found), "printing")
}
