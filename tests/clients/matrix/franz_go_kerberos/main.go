// Produces "hello" with franz-go over Kerberos: ADDRESS TOPIC NAME KEYTAB, with KRB5_CONFIG set.
package main

import (
	"context"
	"log"
	"os"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	settings := must(config.Load(os.Getenv("KRB5_CONFIG")))
	user := client.NewWithKeytab(os.Args[3], settings.LibDefaults.DefaultRealm, must(keytab.Load(os.Args[4])), settings)
	producer := must(kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic(os.Args[2]),
		kgo.SASL(kerberos.Auth{Client: user, Service: "kafka"}.AsMechanism()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil))))
	defer producer.Close()
	must(producer.ProduceSync(context.Background(), kgo.StringRecord("hello")).First())
}
