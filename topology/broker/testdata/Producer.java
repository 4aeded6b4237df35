import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs a transactional and an idempotent producer, as a shop's service would. It reads one command per line, and prints
 * "done" after each. Any error ends it.
 *
 * <p>Usage: Producer BROKER TOPIC. Commands: begin, commit, abort, send VALUE, and plain VALUE.
 */
public class Producer {
    public static void main(String[] args) throws Exception {
        var idempotent = new Properties();
        idempotent.put("bootstrap.servers", args[0]);
        idempotent.put("enable.idempotence", "true");
        idempotent.put("compression.type", "zstd");
        var transactional = new Properties();
        transactional.putAll(idempotent);
        transactional.put("transactional.id", "java");
        transactional.put("compression.type", "snappy");

        var text = new StringSerializer();
        try (var plain = new KafkaProducer<>(idempotent, text, text);
             var producer = new KafkaProducer<>(transactional, text, text)) {
            producer.initTransactions();
            var commands = new BufferedReader(new InputStreamReader(System.in));
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                String[] words = line.split(" ", 2);
                switch (words[0]) {
                    case "begin" -> producer.beginTransaction();
                    case "commit" -> producer.commitTransaction();
                    case "abort" -> producer.abortTransaction();
                    case "send" -> producer.send(new ProducerRecord<>(args[1], words[1])).get();
                    case "plain" -> plain.send(new ProducerRecord<>(args[1], words[1])).get();
                    default -> throw new IllegalArgumentException("unknown command " + line);
                }
                System.out.println("done");
            }
        }
    }
}
