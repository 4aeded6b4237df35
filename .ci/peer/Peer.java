import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;

/**
 * The reference workload W on Kafka Streams, exactly once, written for speed: a row for each order, sums by region,
 * category and minute, customers who order often within 5 minutes, and payments that differ from their order. Sums are
 * combined before they are sent on, because a record for each event and sum would cost several times as much.
 */
public final class Peer {
  private static Duration combine = Duration.ofSeconds(1);
  private static final long MINUTE_MS = 60_000;
  private static final long VELOCITY_MS = 5 * MINUTE_MS;
  private static final int VELOCITY_ORDERS = 5;
  private static final long VELOCITY_CENTS = 2_000_00;

  public static void main(String[] args) {
    String brokers = args[0];
    String prefix = args[1];
    boolean isLive = args.length > 3; // each further thread would have transactions of its own
    if (isLive) {
      combine = Duration.ofMillis(Long.parseLong(args[3]));
    }
    Properties config = new Properties();
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, prefix + "peer");
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, brokers);
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, combine.toMillis());
    config.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, isLive ? 1 : Runtime.getRuntime().availableProcessors());
    config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 128L << 20);
    config.put(StreamsConfig.STATE_DIR_CONFIG, args[2]);
    config.put(StreamsConfig.consumerPrefix("auto.offset.reset"), "earliest");
    config.put(StreamsConfig.producerPrefix("compression.type"), "snappy");
    config.put(StreamsConfig.producerPrefix("linger.ms"), "20");
    KafkaStreams streams = new KafkaStreams(topology(prefix).build(), config);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      streams.close(Duration.ofSeconds(20));
      streams.cleanUp();
    }));
    streams.start();
  }

  private static StreamsBuilder topology(String prefix) {
    StreamsBuilder b = new StreamsBuilder();
    b.addStateStore(store("rows", true, Serdes.ByteArray()));
    b.addStateStore(store("partial", false, SUM));
    b.addStateStore(store("customers", true, Serdes.ByteArray()));
    List<String> topics = List.of(prefix + "orders", prefix + "payments", prefix + "shipments");
    KStream<String, byte[]> events = b.stream(topics, Consumed.with(Serdes.String(), Serdes.ByteArray()));
    KStream<String, long[]> out = events.process(Join::new, "rows", "partial");
    out.filter((key, value) -> key.charAt(0) == '!').to(prefix + "peer-alerts", Produced.with(Serdes.String(), SUM));
    KTable<String, long[]> totals = out.filter((key, value) -> key.charAt(0) == '+')
        .groupByKey(Grouped.with("sums", Serdes.String(), SUM))
        .reduce(Peer::plus, Materialized.as("totals"));
    if (Boolean.parseBoolean(System.getenv("PEER_WRITES_WINDOWS"))) {
      // The table's cache passes each changed window on once for each commit.
      totals.toStream().map(Peer::window).to(prefix + "peer-windows", Produced.with(Serdes.String(), Serdes.String()));
    }
    out.filter((key, value) -> key.charAt(0) == '@')
        .repartition(Repartitioned.with(Serdes.String(), SUM).withName("customers"))
        .process(Velocity::new, "customers")
        .to(prefix + "peer-alerts", Produced.with(Serdes.String(), SUM));
    return b;
  }

  private static <T> StoreBuilder<KeyValueStore<String, T>> store(String name, boolean onDisk, Serde<T> values) {
    return Stores.keyValueStoreBuilder(
            onDisk ? Stores.persistentKeyValueStore(name) : Stores.inMemoryKeyValueStore(name), Serdes.String(), values)
        .withCachingEnabled();
  }

  /** A few numbers, 8 bytes each. */
  private static final Serde<long[]> SUM = Serdes.serdeFrom(
      (topic, numbers) -> {
        if (numbers == null) {
          return null;
        }
        ByteBuffer b = ByteBuffer.allocate(numbers.length * Long.BYTES);
        b.asLongBuffer().put(numbers);
        return b.array();
      },
      (topic, bytes) -> {
        if (bytes == null) {
          return null;
        }
        long[] numbers = new long[bytes.length / Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().get(numbers);
        return numbers;
      });

  /** What an order has: at is the time of its order, payment and shipment; 0: not seen. */
  private static final class Order {
    final long[] at = new long[3];
    long cents;
    long paid;
    String customer = "";
    String region = "";
    String category = "";

    static Order of(byte[] row) {
      Order o = new Order();
      if (row == null) {
        return o;
      }
      ByteBuffer b = ByteBuffer.wrap(row);
      for (int i = 0; i < o.at.length; i++) {
        o.at[i] = b.getLong();
      }
      o.cents = b.getLong();
      o.paid = b.getLong();
      o.customer = text(b);
      o.region = text(b);
      o.category = text(b);
      return o;
    }

    private static String text(ByteBuffer b) {
      byte[] text = new byte[b.get()];
      b.get(text);
      return new String(text, StandardCharsets.UTF_8);
    }

    byte[] row() {
      byte[][] texts = {customer.getBytes(StandardCharsets.UTF_8), region.getBytes(StandardCharsets.UTF_8),
          category.getBytes(StandardCharsets.UTF_8)};
      ByteBuffer b = ByteBuffer.allocate(5 * Long.BYTES + 3 + texts[0].length + texts[1].length + texts[2].length);
      for (long t : at) {
        b.putLong(t);
      }
      b.putLong(cents).putLong(paid);
      for (byte[] text : texts) {
        b.put((byte) text.length).put(text);
      }
      return b.array();
    }
  }

  /** Merges the three streams into a row for each order, and combines what they add to the sums. */
  private static final class Join implements Processor<String, byte[], String, long[]> {
    private static final JsonFactory JSON = new JsonFactory();
    private ProcessorContext<String, long[]> context;
    private KeyValueStore<String, byte[]> rows;
    private KeyValueStore<String, long[]> partial;

    @Override
    public void init(ProcessorContext<String, long[]> context) {
      this.context = context;
      rows = context.getStateStore("rows");
      partial = context.getStateStore("partial");
      context.schedule(combine, PunctuationType.WALL_CLOCK_TIME, this::send);
    }

    private void send(long now) {
      List<KeyValue<String, long[]>> sums = new ArrayList<>();
      try (KeyValueIterator<String, long[]> all = partial.all()) {
        all.forEachRemaining(sums::add);
      }
      for (KeyValue<String, long[]> sum : sums) {
        context.forward(new Record<>(sum.key, sum.value, now));
        partial.delete(sum.key);
      }
    }

    @Override
    public void process(Record<String, byte[]> event) {
      String topic = context.recordMetadata().orElseThrow().topic();
      int stream = topic.endsWith("orders") ? 0 : topic.endsWith("payments") ? 1 : 2;
      Order o = Order.of(rows.get(event.key()));
      if (o.at[stream] != 0) {
        return; // a duplicate
      }
      read(event.value(), stream, o);
      rows.put(event.key(), o.row());
      if (stream == 0) {
        context.forward(new Record<>("@" + o.customer, new long[] {o.at[0], o.cents}, event.timestamp()));
      }
      if (o.at[0] == 0) {
        return; // what comes before its order counts when that is there
      }
      if (o.at[1] != 0 && stream < 2 && o.paid != o.cents) {
        context.forward(new Record<>("!mismatch " + event.key(), new long[] {o.cents, o.paid}, event.timestamp()));
      }
      for (int s = 0; s < o.at.length; s++) {
        if (o.at[s] != 0 && (s == stream || stream == 0)) {
          add("+region " + o.region, s, o);
          add("+category " + o.category, s, o);
          add("+all", s, o);
        }
      }
    }

    private void add(String of, int stream, Order o) {
      String key = of + " " + o.at[stream] / MINUTE_MS;
      long[] sum = partial.get(key);
      if (sum == null) {
        sum = new long[5];
      }
      sum[stream]++;
      if (stream < 2) {
        sum[3 + stream] += stream == 0 ? o.cents : o.paid;
      }
      partial.put(key, sum);
    }

    private static void read(byte[] event, int stream, Order o) {
      try (var json = JSON.createParser(event)) {
        for (json.nextToken(); json.nextToken() == JsonToken.FIELD_NAME; ) {
          String field = json.currentName();
          json.nextToken();
          switch (field) {
            case "timestamp" -> o.at[stream] = json.getLongValue();
            case "amount" -> {
              long cents = Math.round(json.getDoubleValue() * 100);
              if (stream == 0) {
                o.cents = cents;
              } else {
                o.paid = cents;
              }
            }
            case "customer_id" -> o.customer = json.getText();
            case "region" -> o.region = json.getText();
            case "category" -> o.category = json.getText();
            default -> { }
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Adds up the sums of two partitions. */
  private static long[] plus(long[] a, long[] b) {
    long[] total = a.clone();
    for (int i = 0; i < total.length; i++) {
      total[i] += b[i];
    }
    return total;
  }

  /** Returns a window as the outputs in cmd/weir/bench/outputs.go write it, except that it has no revision. */
  private static KeyValue<String, String> window(String key, long[] sum) {
    String[] parts = key.substring(1).split(" "); // "region eu-west MINUTE", or "all MINUTE"
    boolean hasLabel = parts.length == 3;
    String output = hasLabel ? parts[0] : "global";
    Instant start = Instant.ofEpochMilli(Long.parseLong(parts[parts.length - 1]) * MINUTE_MS);
    String value = "{\"output\":\"" + output + "\",\"window_start\":\"" + start
        + "\",\"window_end\":\"" + start.plusMillis(MINUTE_MS) + "\","
        + (hasLabel ? "\"" + output + "\":\"" + parts[1] + "\"," : "") + "\"currency\":\"EUR\","
        + ratio("per_order", sum[3], sum[0]) + ratio("per_payment", sum[4], sum[1])
        + "\"shipped\":" + sum[2] + ",\"final\":false}";
    return KeyValue.pair(output + "/1m/" + start + "/" + (hasLabel ? parts[1] + "," : "") + "EUR", value);
  }

  private static String ratio(String name, long cents, long count) {
    String average = count == 0 ? "null" : money(Math.round((double) cents / count));
    return "\"" + name + "\":" + average + ",\"" + name + "_over\":" + money(cents)
        + ",\"" + name + "_under\":" + count + ",";
  }

  private static String money(long cents) {
    return "\"" + BigDecimal.valueOf(cents, 2) + "\"";
  }

  /** Finds customers who order too often, or for too much, within 5 minutes. */
  private static final class Velocity implements Processor<String, long[], String, long[]> {
    private ProcessorContext<String, long[]> context;
    private KeyValueStore<String, byte[]> customers;

    @Override
    public void init(ProcessorContext<String, long[]> context) {
      this.context = context;
      customers = context.getStateStore("customers");
    }

    @Override
    public void process(Record<String, long[]> order) {
      long at = order.value()[0];
      byte[] row = customers.get(order.key());
      ByteBuffer recent = ByteBuffer.allocate((row == null ? 0 : row.length) + 2 * Long.BYTES);
      long end = at; // partitions deliver in any order, so the window may end at an order that came earlier
      for (ByteBuffer b = ByteBuffer.wrap(row == null ? new byte[0] : row); b.hasRemaining(); ) {
        long other = b.getLong();
        long its = b.getLong();
        if (other < at - 2 * VELOCITY_MS) {
          continue; // older than any that may still come late
        }
        recent.putLong(other).putLong(its);
        if (other <= at + VELOCITY_MS) {
          end = Math.max(end, other);
        }
      }
      recent.putLong(at).putLong(order.value()[1]);
      byte[] kept = new byte[recent.position()];
      recent.flip().get(kept);
      customers.put(order.key(), kept);
      long orders = 0;
      long cents = 0;
      for (recent.rewind(); recent.hasRemaining(); ) {
        long other = recent.getLong();
        long its = recent.getLong();
        if (other <= end && other >= end - VELOCITY_MS) {
          orders++;
          cents += its;
        }
      }
      if (orders >= VELOCITY_ORDERS || cents >= VELOCITY_CENTS) {
        context.forward(new Record<>("!velocity " + order.key(), new long[] {end, orders, cents}, order.timestamp()));
      }
    }
  }
}
