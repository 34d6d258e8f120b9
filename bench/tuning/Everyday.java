// Java's producer with keys and its default settings, at full speed, for `bench/run.sh everyday`.
//
// Arguments: BOOTSTRAP TOPIC WARM_UP_MS. bench/compare/everyday_measure.py describes how it is driven.
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Everyday {
    private static final int RECORD_BYTES = 1024, RECORD_OVERHEAD_BYTES = 15, BATCH_HEADER_BYTES = 61;
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(20);

    private final KafkaProducer<String, byte[]> producer;
    private final String topic;
    private final LongStream.Builder latencies = LongStream.builder();
    private long errors;

    private Everyday(String bootstrap, String topic) {
        this.topic = topic;
        producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
    }

    private static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
    }

    private synchronized void complete(long sent, Exception error) {
        if (error == null) latencies.add(System.nanoTime() - sent);
        else errors++;
    }

    // Returns the figures as JSON.
    private String produceUntil(Future<?> end) {
        var value = new byte[RECORD_BYTES];
        new Random(1).nextBytes(value);
        var batchBytes = producer.metrics().values().stream().filter(each -> each.metricName().name().equals("batch-size-avg")).findAny();
        double cpu = cpuSeconds();
        long begin = System.nanoTime();
        for (long key = 0; !end.isDone(); key++) {
            long sent = System.nanoTime();
            producer.send(new ProducerRecord<>(topic, Long.toString(key), value), (stored, error) -> complete(sent, error));
        }
        producer.close(FLUSH_TIMEOUT);
        double seconds = (System.nanoTime() - begin) / 1e9;
        cpu = cpuSeconds() - cpu;
        double[] ms = latencies.build().sorted().mapToDouble(nanoseconds -> nanoseconds / 1e6).toArray();
        if (ms.length == 0) return "{\"bytes\": 0}";
        // The producer does not count its batches.
        double perBatch = ((double) batchBytes.orElseThrow().metricValue() - BATCH_HEADER_BYTES) / (RECORD_BYTES + RECORD_OVERHEAD_BYTES);
        return """
            {"bytes": %s, "seconds": %s, "batches": %s, "client_errors": %s, "load_cpu_s": %s, "p50_ms": %s, "p99_ms": %s, "p999_ms": %s}"""
            .formatted((long) ms.length * RECORD_BYTES, seconds, Math.round(ms.length / perBatch), errors, cpu,
                       ms[ms.length / 2], ms[(int) (ms.length * 0.99)], ms[(int) (ms.length * 0.999)]);
    }

    public static void main(String[] arguments) {
        new Everyday(arguments[0], arguments[1])
            .produceUntil(new CompletableFuture<>().completeOnTimeout(null, Long.parseLong(arguments[2]), TimeUnit.MILLISECONDS));
        var load = new Everyday(arguments[0], arguments[1]);
        var input = new java.util.Scanner(System.in);
        System.out.println("ready");
        input.nextLine();
        System.out.println(load.produceUntil(CompletableFuture.runAsync(input::hasNextLine)));
    }
}
