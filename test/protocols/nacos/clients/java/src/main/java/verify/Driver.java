package verify;

import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.NamingEvent;
import com.alibaba.nacos.api.naming.pojo.Instance;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Scanner;

/** The driver of nacos-client, for every version. driver.ts describes its input and output. */
public final class Driver {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ConfigService config;
  private final NamingService naming;

  private Driver(Properties properties) throws NacosException {
    config = NacosFactory.createConfigService(properties);
    naming = NacosFactory.createNamingService(properties);
  }

  public static void main(String[] args) throws Exception {
    System.setProperty("project.name", System.getenv("APP"));
    System.setProperty("nacos.app.conn.labels", "tier=" + System.getenv("TIER"));
    Properties properties = new Properties();
    properties.setProperty("serverAddr", System.getenv("SERVERS"));
    if (System.getenv("USERNAME") != null) {
      properties.setProperty("username", System.getenv("USERNAME"));
      properties.setProperty("password", System.getenv("PASSWORD"));
    }
    Driver driver = new Driver(properties);
    for (Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8); lines.hasNextLine(); ) {
      try {
        emit(Collections.singletonMap("result", driver.run(JSON.readTree(lines.nextLine()))));
      } catch (NacosException | RuntimeException error) {
        emit(Map.of("error", error.toString()));
      }
    }
    System.exit(0);
  }

  private Object run(JsonNode command) throws NacosException {
    String name = command.path("name").asText();
    String group = command.path("group").asText();
    String content = command.path("content").asText();
    switch (command.path("op").asText()) {
      case "get":
        return Objects.toString(config.getConfig(name, group, 10_000), "");
      case "publish":
        return command.has("md5")
            ? config.publishConfigCas(name, group, content, command.get("md5").asText())
            : config.publishConfig(name, group, content);
      case "remove":
        return config.removeConfig(name, group);
      case "listen":
        config.addListener(name, group, new AbstractListener() {
          @Override
          public void receiveConfigInfo(String received) {
            emit(Map.of("document", name, "content", Objects.toString(received, "")));
          }
        });
        return true;
      case "register":
        naming.registerInstance(name, group, instance(command, command.get("port")));
        return true;
      case "batch":
        List<Instance> batch = new ArrayList<>();
        command.get("ports").forEach(port -> batch.add(instance(command, port)));
        naming.batchRegisterInstance(name, group, batch);
        return true;
      case "deregister":
        naming.deregisterInstance(name, group, instance(command, command.get("port")));
        return true;
      case "instances":
        return naming.getAllInstances(name, group, false);
      case "subscribe":
        naming.subscribe(name, group, event -> emit(Map.of("service", name, "hosts", ((NamingEvent) event).getInstances())));
        return true;
      case "services":
        return naming.getServicesOfServer(1, 100, group).getData();
      case "close":
        config.shutDown();
        naming.shutDown();
        return true;
      default:
        throw new IllegalArgumentException("unknown command " + command);
    }
  }

  private static Instance instance(JsonNode command, JsonNode port) {
    Instance instance = new Instance();
    instance.setIp("127.0.0.1");
    instance.setPort(port.asInt());
    instance.setWeight(2.5);
    instance.setClusterName("DEFAULT");
    instance.setEphemeral(!command.path("persistent").asBoolean());
    instance.addMetadata("app", System.getenv("APP"));
    return instance;
  }

  private static void emit(Map<String, ?> message) {
    System.out.println("> " + JSON.valueToTree(message));
  }
}
