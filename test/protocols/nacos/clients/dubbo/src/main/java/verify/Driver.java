package verify;

import com.alibaba.fastjson2.JSON;
import com.alibaba.fastjson2.JSONObject;
import java.util.Map;
import java.util.Scanner;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ConfigCenterConfig;
import org.apache.dubbo.config.MetadataReportConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** A Dubbo provider or consumer whose registry, metadata center and config center are Nacos. See driver.ts. */
public final class Driver {
  private static final ReferenceConfig<Greeter> REFERENCE = new ReferenceConfig<>();

  public static void main(String[] args) {
    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      try {
        emit(Map.of("result", run(JSON.parseObject(lines.nextLine()))));
      } catch (RuntimeException error) {
        error.printStackTrace();
        emit(Map.of("error", error.toString()));
      }
    }
    System.exit(0);
  }

  private static Object run(JSONObject command) {
    switch (command.getString("op")) {
      case "provide":
        ServiceConfig<Greeter> service = new ServiceConfig<>();
        service.setInterface(Greeter.class);
        service.setRef(name -> "hello " + name + " from " + command.get("port"));
        bootstrap().protocol(new ProtocolConfig("dubbo", command.getIntValue("port"))).service(service).start();
        return true;
      case "consume":
        REFERENCE.setInterface(Greeter.class);
        REFERENCE.setTimeout(10_000);
        REFERENCE.setLoadbalance("roundrobin");
        bootstrap().reference(REFERENCE).start();
        return true;
      case "greet":
        return REFERENCE.get().greet(command.getString("name"));
      case "close":
        DubboBootstrap.getInstance().destroy();
        return true;
      default:
        throw new IllegalArgumentException("unknown command " + command);
    }
  }

  private static DubboBootstrap bootstrap() {
    String[] servers = System.getenv("SERVERS").split(",", 2);
    String address = "nacos://" + servers[0] + "?backup=" + servers[1];
    if (System.getenv("USERNAME") != null) {
      address += "&username=" + System.getenv("USERNAME") + "&password=" + System.getenv("PASSWORD");
    }
    ApplicationConfig application = new ApplicationConfig(System.getenv("APP"));
    application.setQosEnable(false);
    application.setMetadataType("remote");
    ConfigCenterConfig configCenter = new ConfigCenterConfig();
    configCenter.setAddress(address);
    return DubboBootstrap.getInstance()
        .application(application)
        .registry(new RegistryConfig(address))
        .metadataReport(new MetadataReportConfig(address))
        .configCenter(configCenter);
  }

  private static void emit(Map<String, ?> message) {
    System.out.println("> " + JSON.toJSONString(message));
  }
}
