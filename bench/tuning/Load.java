// Kafka's Java client under the loads of `bench/run.sh tuning`. One JVM serves all of them, so that it stays warm.
//
// It reads lines "produce|consume TOPIC PARTITIONS RECORDS RECORD_BYTES KEY=VALUE...", and answers each with the seconds that the load took,
// or with "error: ...". Like bench_load, it first produces one record to each partition without timing that.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public record Load(String topic, int partitions, int records, int recordBytes, Properties settings) {
    private static final byte[] TEXT = new byte[16 << 20];

    private long produce() throws Exception {
        var failure = new AtomicReference<Exception>();
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            long begin = 0;
            for (int i = 0; i < partitions + records; i++) {
                if (i == partitions) {
                    producer.flush();
                    begin = System.nanoTime();
                }
                int position = (int) ((long) i * recordBytes % (TEXT.length - recordBytes));
                byte[] value = Arrays.copyOfRange(TEXT, position, position + recordBytes);
                producer.send(new ProducerRecord<>(topic, i % partitions, null, value), (stored, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
            if (failure.get() != null) throw failure.get();
            return System.nanoTime() - begin;
        }
    }

    private long consume() {
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var all = IntStream.range(0, partitions).mapToObj(number -> new TopicPartition(topic, number)).toList();
            consumer.assign(all);
            consumer.seekToBeginning(all);
            all.forEach(consumer::position);
            long begin = System.nanoTime();
            for (int read = 0; read < records; ) {
                int count = consumer.poll(Duration.ofSeconds(30)).count();
                if (count == 0) throw new IllegalStateException("only " + read + " of " + records + " records arrived");
                read += count;
            }
            long elapsed = System.nanoTime() - begin;
            consumer.close(CloseOptions.timeout(Duration.ZERO));
            return elapsed;
        }
    }

    public static void main(String[] arguments) throws Exception {
        var random = new Random(1);
        for (int i = 0; i < TEXT.length; i++) TEXT[i] = (byte) ('a' + random.nextInt(16));
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" ");
            var settings = new Properties();
            Arrays.stream(words).skip(5).map(word -> word.split("=", 2)).forEach(pair -> settings.put(pair[0], pair[1]));
            var load = new Load(words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]), Integer.parseInt(words[4]), settings);
            try {
                System.out.println((words[0].equals("produce") ? load.produce() : load.consume()) / 1e9);
            } catch (Exception error) {
                System.out.println("error: " + error.toString().replace('\n', ' '));
            }
        }
    }
}
