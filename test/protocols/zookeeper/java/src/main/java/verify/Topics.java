package verify;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates a topic with its name as a message, and prints the messages of all topics. Arguments: the broker, the name. */
public class Topics {
  public static void main(String[] args) throws Exception {
    Map<String, Object> broker = Map.of("bootstrap.servers", args[0]);
    try (var admin = Admin.create(broker);
        var producer = new KafkaProducer<>(broker, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(broker, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic(args[1], 3, (short) 1))).all().get();
      producer.send(new ProducerRecord<>(args[1], 0, "", args[1])).get();
      var partitions = admin.listTopics().names().get().stream().map(name -> new TopicPartition(name, 0)).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var messages = new TreeSet<String>();
      for (int left = 60; left > 0 && messages.size() < partitions.size(); left--)
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> messages.add(record.value()));
      System.out.println("messages: " + messages);
    }
  }
}
