import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.PrimitiveArrayTypeInfo;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.api.java.tuple.Tuple3;
import org.apache.flink.api.java.tuple.Tuple4;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.util.Collector;
import org.apache.flink.util.OutputTag;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The reference workload W on Flink, exactly once, written for speed. It runs in a local cluster, with state in RocksDB
 * and a checkpoint every second. weir bench creates three topics for the results, and compares them with its own:
 *
 * <pre>
 * PREFIXflink-orders   ORDER_ID                        the order's row
 * PREFIXflink-sums     DIMENSION,VALUE,MINUTE_START_MS ORDERS,GROSS,PAYMENTS,PAID,SHIPMENTS
 * PREFIXflink-alerts   KIND,ORDER_ID                   details
 * </pre>
 */
public final class Peer {
  private static final long MINUTE_MS = 60_000;
  private static final long GRACE_MS = 10 * MINUTE_MS;
  private static final long VELOCITY_MS = 5 * MINUTE_MS;
  private static final int VELOCITY_ORDERS = 5;
  private static final long VELOCITY_CENTS = 2_000_00;
  private static final int ORDER = 0, PAYMENT = 1, SHIPMENT = 2; // the streams
  private static final int SUMS = 5; // orders, gross, payments, paid, shipments

  private static final TypeInformation<byte[]> BYTES = PrimitiveArrayTypeInfo.BYTE_PRIMITIVE_ARRAY_TYPE_INFO;
  private static final TypeInformation<long[]> LONGS = PrimitiveArrayTypeInfo.LONG_PRIMITIVE_ARRAY_TYPE_INFO;
  private static final TypeInformation<Tuple2<String, byte[]>> KEYED = Types.TUPLE(Types.STRING, BYTES);
  private static final OutputTag<Tuple2<String, byte[]>> MISMATCHES = new OutputTag<>("mismatches", KEYED);
  /** A stream, and the row whose event in that stream must be added to the sums. */
  private static final OutputTag<Tuple2<Integer, byte[]>> COUNTED =
      new OutputTag<>("counted", Types.TUPLE(Types.INT, BYTES));
  /** The customer, id, time and amount of an order. */
  private static final OutputTag<Tuple4<String, String, Long, Long>> PLACED =
      new OutputTag<>("placed", Types.TUPLE(Types.STRING, Types.STRING, Types.LONG, Types.LONG));

  public static void main(String[] args) throws Exception {
    String brokers = args[0];
    String prefix = args[1];
    String name = prefix + "flink";
    var env = StreamExecutionEnvironment.createLocalEnvironment(
        Runtime.getRuntime().availableProcessors(), configuration(Path.of(args[2], name).toAbsolutePath()));
    var source = KafkaSource.<Tuple2<String, byte[]>>builder()
        .setBootstrapServers(brokers)
        .setTopics(prefix + "orders", prefix + "payments", prefix + "shipments")
        .setGroupId(name)
        .setDeserializer(new Parse())
        .setStartingOffsets(OffsetsInitializer.earliest())
        .build();
    var watermarks = WatermarkStrategy.<Tuple2<String, byte[]>>forMonotonousTimestamps()
        .withTimestampAssigner((event, unused) -> Row.time(event.f1, Row.streamOf(event.f1)))
        .withIdleness(Duration.ofSeconds(30));
    var rows = env.fromSource(source, watermarks, "events")
        .keyBy(event -> event.f0, Types.STRING).process(new Join(), KEYED);
    rows.transform("last rows", KEYED, new LastRows()).sinkTo(sink(brokers, name + "-orders", "rows"));
    rows.getSideOutput(MISMATCHES).sinkTo(sink(brokers, name + "-alerts", "mismatches"));
    rows.getSideOutput(PLACED)
        .keyBy(order -> order.f0, Types.STRING).process(new Velocity(), KEYED)
        .sinkTo(sink(brokers, name + "-alerts", "velocity"));
    rows.getSideOutput(COUNTED)
        .transform("partial sums", Types.TUPLE(Types.STRING, Types.LONG, LONGS), new PartialSums())
        .keyBy(sum -> sum.f0, Types.STRING).process(new Totals(), KEYED)
        .sinkTo(sink(brokers, name + "-sums", "sums"));
    env.execute(name);
  }

  private static Configuration configuration(Path folder) throws IOException {
    return Configuration.fromMap(Map.of(
        "state.backend.type", "rocksdb",
        "execution.checkpointing.incremental", "true",
        "execution.checkpointing.dir", folder.resolve("checkpoints").toUri().toString(),
        "execution.checkpointing.interval", "1 s",
        "io.tmp.dirs", Files.createDirectories(folder.resolve("tmp")).toString(),
        "taskmanager.memory.managed.size", "1g",
        "taskmanager.memory.network.min", "128m",
        "taskmanager.memory.network.max", "128m",
        "pipeline.object-reuse", "true",
        "restart-strategy.type", "none"));
  }

  private static KafkaSink<Tuple2<String, byte[]>> sink(String brokers, String topic, String id) {
    KafkaRecordSerializationSchema<Tuple2<String, byte[]>> plain =
        (keyed, context, time) -> new ProducerRecord<>(topic, utf8(keyed.f0), keyed.f1);
    return KafkaSink.<Tuple2<String, byte[]>>builder()
        .setBootstrapServers(brokers)
        .setRecordSerializer(plain)
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(topic + "-" + id)
        .setProperty("transaction.timeout.ms", "600000")
        .setProperty("batch.size", "131072")
        .setProperty("linger.ms", "20")
        .build();
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Reads and writes an order's row: one bit for each stream that has arrived, the time and amount of each stream, and
   * three strings with their lengths. An event is a row with only its own stream.
   */
  private static final class Row {
    static final int CUSTOMER = 0, REGION = 1, CATEGORY = 2;
    private static final int STRINGS = 1 + 3 * 2 * Long.BYTES;

    static byte[] of(int stream, long time, long cents, String customer, String region, String category) {
      byte[][] strings = {utf8(customer), utf8(region), utf8(category)};
      ByteBuffer b = ByteBuffer.allocate(STRINGS + 3 + strings[0].length + strings[1].length + strings[2].length);
      b.put((byte) (1 << stream)).position(offset(stream)).putLong(time).putLong(cents).position(STRINGS);
      for (byte[] string : strings) {
        b.put((byte) string.length).put(string);
      }
      return b.array();
    }

    /** Returns a new row with the streams of both. Only the order has strings. */
    static byte[] merge(byte[] row, byte[] event) {
      boolean isOrder = has(event, ORDER);
      byte[] merged = (isOrder ? event : row).clone();
      byte[] other = isOrder ? row : event;
      for (int i = 0; i < STRINGS; i++) {
        merged[i] |= other[i];
      }
      return merged;
    }

    private static int offset(int stream) {
      return 1 + stream * 2 * Long.BYTES;
    }

    static int streamOf(byte[] event) {
      return Integer.numberOfTrailingZeros(event[0]);
    }

    static boolean has(byte[] row, int stream) {
      return (row[0] & 1 << stream) != 0;
    }

    static long time(byte[] row, int stream) {
      return ByteBuffer.wrap(row).getLong(offset(stream));
    }

    static long cents(byte[] row, int stream) {
      return ByteBuffer.wrap(row).getLong(offset(stream) + Long.BYTES);
    }

    static String string(byte[] row, int index) {
      int at = STRINGS;
      while (index-- > 0) {
        at += 1 + row[at];
      }
      return new String(row, at + 1, row[at], StandardCharsets.UTF_8);
    }
  }

  /** Parses a record into its order id and event. */
  private static final class Parse implements KafkaRecordDeserializationSchema<Tuple2<String, byte[]>> {
    private static final JsonFactory JSON = new JsonFactory();

    @Override
    public TypeInformation<Tuple2<String, byte[]>> getProducedType() {
      return KEYED;
    }

    @Override
    public void deserialize(ConsumerRecord<byte[], byte[]> record, Collector<Tuple2<String, byte[]>> out)
        throws IOException {
      int stream = record.topic().endsWith("orders") ? ORDER : record.topic().endsWith("payments") ? PAYMENT : SHIPMENT;
      long time = 0, cents = 0;
      String customer = "", region = "", category = "";
      try (JsonParser json = JSON.createParser(record.value())) {
        json.nextToken();
        for (String field; (field = json.nextFieldName()) != null; ) {
          json.nextToken();
          switch (field) {
            case "timestamp" -> time = json.getLongValue();
            case "amount" -> cents = Math.round(json.getDoubleValue() * 100);
            case "customer_id" -> customer = stream == ORDER ? json.getText() : "";
            case "region" -> region = json.getText();
            case "category" -> category = json.getText();
            default -> json.skipChildren();
          }
        }
      }
      String id = new String(record.key(), StandardCharsets.UTF_8);
      out.collect(Tuple2.of(id, Row.of(stream, time, cents, customer, region, category)));
    }
  }

  /** Merges the three streams into one row per order, and finds payments that differ from their order. */
  private static final class Join extends KeyedProcessFunction<String, Tuple2<String, byte[]>, Tuple2<String, byte[]>> {
    private transient ValueState<byte[]> state;

    @Override
    public void open(OpenContext unused) {
      state = getRuntimeContext().getState(new ValueStateDescriptor<>("row", BYTES));
    }

    @Override
    public void processElement(Tuple2<String, byte[]> event, Context context, Collector<Tuple2<String, byte[]>> out)
        throws IOException {
      String id = event.f0;
      int stream = Row.streamOf(event.f1);
      byte[] old = state.value();
      if (old != null && Row.has(old, stream)) {
        return; // a duplicate
      }
      byte[] row = old == null ? event.f1 : Row.merge(old, event.f1);
      state.update(row);
      out.collect(Tuple2.of(id, row));
      if (!Row.has(row, ORDER)) {
        return; // counted when the order arrives
      }
      for (int s = ORDER; s <= SHIPMENT; s++) {
        if (s == stream || stream == ORDER && Row.has(row, s)) {
          context.output(COUNTED, Tuple2.of(s, row));
        }
      }
      long cents = Row.cents(row, ORDER);
      if (stream == ORDER) {
        context.output(PLACED, Tuple4.of(Row.string(row, Row.CUSTOMER), id, Row.time(row, ORDER), cents));
      }
      if (stream != SHIPMENT && Row.has(row, PAYMENT) && Row.cents(row, PAYMENT) != cents) {
        context.output(MISMATCHES, Tuple2.of("PAYMENT_MISMATCH," + id, utf8(cents + "," + Row.cents(row, PAYMENT))));
      }
    }
  }

  /**
   * Combines records in memory, like the mini-batches of Flink SQL. It flushes before each watermark and checkpoint, so
   * it needs no state and makes nothing late.
   */
  private abstract static class Combiner<I, O> extends AbstractStreamOperator<O>
      implements OneInputStreamOperator<I, O> {
    abstract void flush();

    @Override
    public void processWatermark(Watermark watermark) throws Exception {
      flush();
      super.processWatermark(watermark);
    }

    @Override
    public void prepareSnapshotPreBarrier(long checkpoint) {
      flush();
    }
  }

  /** Passes on only the last version of each row. */
  private static final class LastRows extends Combiner<Tuple2<String, byte[]>, Tuple2<String, byte[]>> {
    private static final int MAX_ROWS = 50_000;
    private final Map<String, byte[]> rows = new HashMap<>();

    @Override
    public void processElement(StreamRecord<Tuple2<String, byte[]>> record) {
      rows.put(record.getValue().f0, record.getValue().f1);
      if (rows.size() >= MAX_ROWS) {
        flush();
      }
    }

    @Override
    void flush() {
      rows.forEach((id, row) -> output.collect(new StreamRecord<>(Tuple2.of(id, row))));
      rows.clear();
    }
  }

  /** Adds up events by series and minute, because a record for each event and series would cost much more. */
  private static final class PartialSums extends Combiner<Tuple2<Integer, byte[]>, Tuple3<String, Long, long[]>> {
    private final Map<Long, Map<String, long[]>> minutes = new HashMap<>();
    private final Map<String, String> regions = new HashMap<>();
    private final Map<String, String> categories = new HashMap<>();

    @Override
    public void processElement(StreamRecord<Tuple2<Integer, byte[]>> record) {
      int stream = record.getValue().f0;
      byte[] row = record.getValue().f1;
      var sums = minutes.computeIfAbsent(Row.time(row, stream) / MINUTE_MS * MINUTE_MS, minute -> new HashMap<>());
      add(sums, "global,all", stream, row);
      add(sums, regions.computeIfAbsent(Row.string(row, Row.REGION), name -> "region," + name), stream, row);
      add(sums, categories.computeIfAbsent(Row.string(row, Row.CATEGORY), name -> "category," + name), stream, row);
    }

    private static void add(Map<String, long[]> sums, String series, int stream, byte[] row) {
      long[] sum = sums.computeIfAbsent(series, unused -> new long[SUMS]);
      sum[2 * stream]++;
      if (stream != SHIPMENT) {
        sum[2 * stream + 1] += Row.cents(row, stream);
      }
    }

    @Override
    void flush() {
      minutes.forEach((minute, sums) -> sums.forEach(
          (series, sum) -> output.collect(new StreamRecord<>(Tuple3.of(series, minute, sum), minute))));
      minutes.clear();
    }
  }

  /** Adds up the partial sums of a series, and emits each new total. */
  private static final class Totals
      extends KeyedProcessFunction<String, Tuple3<String, Long, long[]>, Tuple2<String, byte[]>> {
    private transient MapState<Long, long[]> minutes;

    @Override
    public void open(OpenContext unused) {
      minutes = getRuntimeContext().getMapState(new MapStateDescriptor<>("minutes", Types.LONG, LONGS));
    }

    @Override
    public void processElement(Tuple3<String, Long, long[]> sum, Context context, Collector<Tuple2<String, byte[]>> out)
        throws Exception {
      long closes = sum.f1 + MINUTE_MS + GRACE_MS;
      if (closes <= context.timerService().currentWatermark()) {
        return;
      }
      long[] total = minutes.get(sum.f1);
      if (total == null) {
        total = new long[SUMS];
        context.timerService().registerEventTimeTimer(closes);
      }
      StringBuilder text = new StringBuilder();
      for (int i = 0; i < SUMS; i++) {
        total[i] += sum.f2[i];
        text.append(i > 0 ? "," : "").append(total[i]);
      }
      minutes.put(sum.f1, total);
      out.collect(Tuple2.of(sum.f0 + "," + sum.f1, utf8(text.toString())));
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<Tuple2<String, byte[]>> out) throws Exception {
      minutes.remove(time - MINUTE_MS - GRACE_MS);
    }
  }

  /**
   * Finds customers who order too often, or for too much, within 5 minutes. The state lists a customer's recent orders
   * by time. An order that arrives out of sequence can raise alerts for later ones too.
   */
  private static final class Velocity
      extends KeyedProcessFunction<String, Tuple4<String, String, Long, Long>, Tuple2<String, byte[]>> {
    private static final int CENTS = 8, ALERTED = 16, ID_LENGTH = 17, ID = 18; // offsets in an entry, after its time
    private static final int BY_COUNT = 1, BY_SUM = 2;
    private transient ValueState<byte[]> state;

    @Override
    public void open(OpenContext unused) {
      state = getRuntimeContext().getState(new ValueStateDescriptor<>("recent", BYTES));
    }

    @Override
    public void processElement(
        Tuple4<String, String, Long, Long> order, Context context, Collector<Tuple2<String, byte[]>> out)
        throws IOException {
      long time = order.f2;
      long keepFrom = Math.max(context.timerService().currentWatermark(), 0) - VELOCITY_MS - GRACE_MS;
      byte[] stored = state.value();
      ByteBuffer old = ByteBuffer.wrap(stored == null ? new byte[0] : stored);
      int from = 0;
      while (from < old.limit() && old.getLong(from) < keepFrom) {
        from = next(old, from);
      }
      int at = from;
      while (at < old.limit() && old.getLong(at) <= time) {
        at = next(old, at);
      }
      byte[] id = utf8(order.f1);
      ByteBuffer recent = ByteBuffer.allocate(old.limit() - from + ID + id.length)
          .put(old.array(), from, at - from)
          .putLong(time).putLong(order.f3).put((byte) 0).put((byte) id.length).put(id)
          .put(old.array(), at, old.limit() - at);
      for (at -= from; at < recent.limit() && recent.getLong(at) <= time + VELOCITY_MS; at = next(recent, at)) {
        check(recent, at, out);
      }
      state.update(recent.array());
    }

    private static int next(ByteBuffer entries, int at) {
      return at + ID + entries.get(at + ID_LENGTH);
    }

    /** Raises the alerts that an entry is due and doesn't have yet. */
    private static void check(ByteBuffer entries, int at, Collector<Tuple2<String, byte[]>> out) {
      long time = entries.getLong(at), orders = 0, cents = 0;
      for (int i = 0; i < entries.limit() && entries.getLong(i) <= time; i = next(entries, i)) {
        if (entries.getLong(i) >= time - VELOCITY_MS) {
          orders++;
          cents += entries.getLong(i + CENTS);
        }
      }
      int due = (orders >= VELOCITY_ORDERS ? BY_COUNT : 0) | (cents >= VELOCITY_CENTS ? BY_SUM : 0);
      int raised = due & ~entries.get(at + ALERTED);
      if (raised == 0) {
        return;
      }
      entries.array()[at + ALERTED] |= (byte) raised;
      String id = new String(entries.array(), at + ID, entries.get(at + ID_LENGTH), StandardCharsets.UTF_8);
      if ((raised & BY_COUNT) != 0) {
        out.collect(Tuple2.of("VELOCITY_COUNT," + id, utf8(orders + "," + cents)));
      }
      if ((raised & BY_SUM) != 0) {
        out.collect(Tuple2.of("VELOCITY_SUM," + id, utf8(orders + "," + cents)));
      }
    }
  }
}
